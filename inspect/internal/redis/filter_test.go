package redis

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/inspect/dialect"
)

func TestIdsOfLettersCrowdOutNoLock(t *testing.T) {
	var s keyFilter
	s.begin(time.Now())
	admit := func(name string) bool {
		return s.admit(&candidate{name: name, nameGroups: groupsOf(name)}, &dialect.Libraries{})
	}
	random, id, asked := rand.New(rand.NewPCG(1, 2)), make([]byte, 12), 0
	for range 12_000 {
		for i := range id {
			id[i] = 'a' + byte(random.IntN(26))
		}
		for _, form := range []string{"%s", "%s:karma", "user:%s:profile", "app:page:%s", "sess_%s", "login:lock:%s", "17%s"} {
			if admit(fmt.Sprintf(form, id)) {
				asked++
			}
		}
	}
	if asked > 2*missesFree {
		t.Errorf("%d keys are asked about", asked)
	}
	for _, name := range []string{"nightly", "user:bob:export", "app:import:7", "sess_abc_LOCK", "orderProcessingLock", "mutex17", "cron:running"} {
		if !admit(name) {
			t.Errorf("%s is left unread", name)
		}
	}
}

func TestAPassCountsOnlyTheSkippedKeysThatItFinds(t *testing.T) {
	var scan scanState
	scan.filter.begin(time.Now())
	began := scan.filter.dataSince
	scan.filter.skipped.Add("user:1")
	scan.filter.skipped.Add("user:2")
	for _, names := range [][]string{{"user:1", "user:2"}, {"user:2"}, nil} {
		scan.filter.begin(began)
		if _, err := new(server).filterKeys(t.Context(), nil, &scan, names); err != nil || scan.filter.unread != len(names) {
			t.Errorf("%q: %d skipped, %v", names, scan.filter.unread, err)
		}
	}
}

func TestAKeyThatWasSkippedAsDataIsNotTakenForNewWhenItIsReadAgain(t *testing.T) {
	const skipped, other = "sync:crm:lock", "sync:erp:lock"
	srv, _, client := startServer(t, lab.Config{Kind: lab.Process}, 0)
	for _, key := range []string{skipped, other} {
		if err := client.Set(t.Context(), key, "5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa", time.Minute).Err(); err != nil {
			t.Fatal(err)
		}
	}
	var scan scanState
	scan.others.beginPass()
	scan.Began = time.Now()
	scan.filter.begin(scan.Began.Add(-2 * dataAge))
	scan.filter.data.Add(skipped)
	scan.filter.begin(scan.Began)

	locks, err := srv.filterKeys(t.Context(), new(cost), &scan, []string{skipped, other})
	if err != nil || len(locks) != 2 {
		t.Fatalf("%q, %v", locks, err)
	}
	for key, sample := range scan.filter.samples {
		if sample.AbsentAt().IsZero() != (key == skipped) {
			t.Errorf("%s was absent at %v", key, sample.AbsentAt())
		}
	}
}
