package inspect

import (
	"slices"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/inspect/internal/holds"
)

func TestAKeyWithoutTheTTLOfItsSiblingsIsASuspectBeforeTheNextScan(t *testing.T) {
	t.Parallel()
	const key = "sync:22"
	log := new(HoldLog)
	f := newField(t, lab.Process, 1, Config{Discover: true, Holds: log, ScanBudget: 1e-7, Data: []string{"sync:24"}})
	f.exec(1, "MSET", key, "1", "sync:23", `{"items": [1, 2]}`, "sync:24", "1", "sync:22:done", "1")
	w := f.watch()
	w.until("a scan", func(s Snapshot) bool { return s.Scan.Passes > 0 })
	log.Follow("sync:11", true)
	s := w.until("a suspect", func(s Snapshot) bool {
		return slices.ContainsFunc(s.Locks, func(l *Lock) bool { return s.Assess(l).Suspect() })
	})
	l := lock(t, s, key)
	a := s.Assess(&l)
	if len(s.Locks) != 1 || l.IsCertain() || !a.LacksTTL || a.Status.Problem() || !a.Age.Earliest.IsZero() {
		t.Errorf("%d locks; %+v", len(s.Locks), a)
	}
}

func TestALeftoverInAFollowedGroupIsAProblemOnlyWithoutAFreeQuorum(t *testing.T) {
	t.Parallel()
	const key = "payout:site:2"
	log := new(HoldLog)
	f := newField(t, lab.Process, 3, Config{Discover: true, Holds: log})
	f.set(key, "3iugijqmPof/fCaPmt798w==", time.Hour, 1)
	f.set("payout:site:1", "9bTq0xLmZk4/aEwYc51RnA==", time.Hour, 1, 2, 3)
	w := f.watch()
	isHarmless := func(l Lock) bool { return l.State == Partial && l.Has(Perhaps) && !l.Status().Problem() }
	w.untilLock("listed", key, isHarmless)

	log.AddSign(key, holds.UsedAsLock, time.Now()) // which alone would make it a lock
	last := f.lab.Nodes()[2]
	if err := last.Kill(); err != nil {
		t.Fatal(err)
	}
	w.untilLock("a problem", key, func(l Lock) bool { return l.State == Unknown && l.Status().Problem() })
	if err := last.Restart(t.Context(), false); err != nil {
		t.Fatal(err)
	}
	w.untilLock("harmless again", key, isHarmless)
}

func TestAKeyThatOutlastsItsNamedSiblingsIsListedBeforeTheNextScan(t *testing.T) {
	t.Parallel()
	const prefix, records, secrets, token = "shop_cache_:push-", "shop_cache_:cart-", "oauth:token:", "tfi2Qx7LmR0adWsk"
	log := new(HoldLog)
	f := newField(t, lab.Process, 1, Config{Discover: true, Isolated: true, Holds: log, ScanBudget: 1e-7, Data: []string{"*-declared"}})
	for _, key := range []string{prefix + "initech", prefix + "secret", prefix + "declared", prefix + "acme-result", secrets + "stripe"} {
		f.set(key, token, 45*time.Minute, 1)
	}
	for _, letter := range "ghijklmnopq" {
		f.set(records+string(letter)+"en", token, 45*time.Minute, 1)
	}
	f.set(prefix+"hooli", "1", 45*time.Minute, 1)
	f.exec(1, "SET", prefix+"forever", token)
	f.set(prefix+"daily", token, 2*time.Hour, 1)
	f.set(prefix+"backup", token, 30*time.Minute, 1)
	w := f.watch()
	w.until("a scan", func(s Snapshot) bool { return s.Scan.Passes > 0 })
	for _, key := range []string{records + "ann", records + "bob", secrets + "lock", secrets + "mutex", prefix + "acme", prefix + "globex"} {
		log.AddSibling(key, time.Second, time.Hour)
	}
	s := w.until("two locks", func(s Snapshot) bool { return len(s.Locks) >= 2 })
	for name, outlasts := range map[string]bool{"initech": true, "backup": false} {
		l := lock(t, s, prefix+name)
		a := s.Assess(&l)
		if len(s.Locks) != 2 || !l.Isolated() || a.OutlastsSimilar != outlasts || a.Status.Problem() {
			t.Errorf("%s, of %d locks: %+v", name, len(s.Locks), a)
		}
	}
}
