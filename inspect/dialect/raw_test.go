package dialect

import (
	"strings"
	"testing"
	"time"
)

func TestRawSecretsAreNotPrinted(t *testing.T) {
	const secret = "5050fcbe-1914-43b4-998e-da56d5737358"
	for _, c := range []struct{ key, kind, name, value string }{
		{"stripe", "string", "", secret}, {"user:7", "string", "", `{"password":"` + secret + `"}`}, {"user:7", "hash", "api_token", secret},
		{"session:7", "hash", "csrf", secret}, {"app", "hash", "db", "mysql://u:" + secret + "@db"}, {"tokens", "set", secret, ""},
		{"jobs", "list", `{"secret":"` + secret + `"}`, "1"}, {"logins", "stream", "1-1", "password " + secret}, {"doc", "ReJSON-RL", "", secret},
	} {
		e := RawEntry{Item: Item{c.name, c.value}}
		raw := &Raw{Key: c.key, Type: c.kind, Length: int64(min(1, len(c.name))), Entries: []RawEntry{e}}
		token := raw.Token(e)
		name, value := raw.Shown(e)
		release, err := raw.Release(Entry{}, Holder{Token: token})
		printed := strings.Join(append(raw.RestoreCommands(token, time.Time{}), token, name, value, release.Command()), " ")
		if err != nil || strings.Contains(printed, secret) {
			t.Errorf("%v: %v: %s", c, err, printed)
		}
	}
}

func TestRawMasksHexThatResemblesALock(t *testing.T) {
	const secret = "8027eb78783abfec67b0d7ede0ff3910"
	for value, want := range map[string]string{secret: Mask(secret), "web-3:4711": "web-3:4711"} {
		_, got := (&Raw{Key: "webhook", Type: "string"}).Shown(RawEntry{Item: Item{Value: value}})
		if got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
}

func TestRawShowsWhatIdentifiesAHolder(t *testing.T) {
	const random, record = "ab_live_51HxQ9zKd8fJ2mN7pR", `{"host":"worker-5d8f7c9b6d-x2k4p","at":1767135600123456}`
	for _, c := range []struct{ key, name, value, want string }{
		{"app", "payments", random, "payments " + Mask(random)},
		{"app", "run", `[17,"` + random + `"]`, `run [17,"` + Mask(random) + `"]`},
		{"user:1", "pw", "abc", "pw " + Mask("abc")},
		{"app", "salt", "abc", "salt " + Mask("abc")},
		{"app", "header", "Bearer abc", "header " + Mask("Bearer abc")},
		{"sessions", "abcdefQWERTYzxcv", "1", Mask("abcdefQWERTYzxcv") + " 1"},
		{"app", "sync.lock", random, "sync.lock " + random},
		{"app", "run", record, "run " + record},
	} {
		name, value := (&Raw{Key: c.key, Type: "hash", Length: 1}).Shown(RawEntry{Item: Item{c.name, c.value}})
		if name+" "+value != c.want {
			t.Errorf("%v: %s %s", c, name, value)
		}
	}
}

func FuzzRawTokenSelectsItsEntry(f *testing.F) {
	for _, name := range []string{"", "a:b", "a b%zz", "\x00\xff\n", strings.Repeat("n", 300)} {
		f.Add(name, "1")
	}
	f.Fuzz(func(t *testing.T, name, value string) {
		raw := &Raw{Key: "k", Type: "hash", Length: 2, Picked: name}
		token := raw.Token(RawEntry{Item: Item{name, value}})
		r := RawRequestFor("k", token)
		if r == nil || len(r.Names) != 1 || r.Names[0] != name || token == raw.Token(RawEntry{Item: Item{name, value + "x"}}) {
			t.Errorf("%q: %+v", token, r)
		}
	})
}
