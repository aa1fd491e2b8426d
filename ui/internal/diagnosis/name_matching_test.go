package diagnosis

import "testing"

func TestANameMatchesWholeSegments(t *testing.T) {
	for key, want := range map[string]bool{
		"lock:order:4": true, "order:4:lock": true, "app_cache_order:4": true, "lock:{order:4}": true,
		"order:4.lock": true, "order:42:order:4": true,
		"lock:order:42": false, "reorder:4": false, "order:4a": false, "order:4-2": false, "order:4.5": false,
		"éorder:4": false, "lock:Order:4": false, "": false,
	} {
		if HasName(key, "order:4") != want {
			t.Errorf("%q: want %v", key, want)
		}
	}
	if HasName("a:b", ":") || HasName("a:b", "") || HasName("day:2026-03-02", "02") {
		t.Error("punctuation or a part of an ID was taken for a name")
	}
}

func TestANameIsFoundAfterAPrefixThatBeginsAlike(t *testing.T) {
	for key, want := range map[string]bool{
		"cron:invoice": true, "invoices:invoice": true, "invoice:invoice": true, "invoice:7": false, "invoices:7": false,
	} {
		if HasPrefixedName(key, "invoice") != want {
			t.Errorf("%q: want %v", key, want)
		}
	}
}

func TestANamesOwnLockAddsOnlyTheWordLock(t *testing.T) {
	for key, want := range map[string]bool{
		"{order:4}:lock": true, "order:4_LOCK": true, "/locks/order:4": true, "lock||order:4": true,
		"order:4": false, "order:4:mutex": false, "lock:eu:order:4": false, "lock:order:4:lock": false,
		"lock:order:42": false, "lock:order:4:s": false, "block:order:4": false, "order:4:locked": false,
		"order:lock:4": true, "order_locks:4": true, "order:block:4": false, "order:lock:42": false,
		"order:lock:eu:4": false, "orderlock:4": false, "or:lock:der:4": false,
	} {
		if isOwnLock(key, "order:4") != want {
			t.Errorf("%q: want %v", key, want)
		}
	}
	for _, name := range []string{"order:4", "k", "s"} {
		for _, key := range usualLockKeys(name) {
			if !isOwnLock(key, name) {
				t.Errorf("%q is not the lock of %q", key, name)
			}
		}
	}
}

func TestOnlyALockWordMayPrecedeANameWithoutASeparator(t *testing.T) {
	for _, c := range []struct {
		key, name string
		want      bool
	}{
		{"_lockshop.views:top", "shop.views:top", true},
		{"lock42", "42", true},
		{"locks42", "42", true},
		{"LockOrder:4", "Order:4", true},
		{"lockorder:4", "order:4", true},
		{"lockerrors:4", "errors:4", true},

		{"lock:order:4", "order:4", false},
		{"deadlock", "dead", false},
		{"order:4lock", "order:4", false},
		{"block42", "42", false},
		{"mutex42", "42", false},
		{"app:lock42", "42", false},
		{"lock42:eu", "42", false},
		{"lock42", "2", false},
		{"lock", "", false},
		{"locks", "s", false},
		{"_LOCKS:4", "S:4", false},
		{"locker", "er", false},
		{"locked:4", "ed:4", false},
		{"lockout:42", "out:42", false},
	} {
		if HasJoinedName(c.key, c.name) != c.want {
			t.Errorf("%q for %q: want %v", c.key, c.name, c.want)
		}
	}
}
