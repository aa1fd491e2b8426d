package document

import (
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/judge"
)

func readSnapshot(r io.ReaderAt) (inspect.Snapshot, error) {
	saved, err := OpenSaved(r)
	if err != nil {
		return inspect.Snapshot{}, err
	}
	defer saved.Close()
	return saved.Looks[""][0].Snapshot(nil)
}

func TestASnapshotIsReadBackWithItsBytes(t *testing.T) {
	at := time.UnixMilli(1772600767089)
	for _, raw := range []string{"plain", "", "\xff\xfe", "\x1b[2J\u202e", `"quoted"`} {
		lock := &inspect.Lock{
			ID: inspect.ID{Key: raw}, State: inspect.Held, Expiry: inspect.Expiry{At: at.Add(time.Second)},
			Owners: []inspect.Owner{{Token: raw + "t"}}, Companions: []inspect.Companion{{Key: raw + "c"}},
			Copies: []inspect.Copy{{Answer: inspect.AnswerHeld, HasToken: true, Token: raw}, {Answer: inspect.AnswerFree}},
		}
		var first, second strings.Builder
		if err := WriteSnapshot(&first, inspect.Snapshot{At: at, Locks: []*inspect.Lock{lock}}); err != nil {
			t.Fatal(err)
		}
		s, err := readSnapshot(strings.NewReader(first.String()))
		if err != nil {
			t.Fatal(err)
		}
		if l := s.Locks[0]; l.ID.Key != raw || l.Owners[0].Token != raw+"t" {
			t.Errorf("%q is read as %+v", raw, l)
		}
		if err := WriteSnapshot(&second, s); err != nil || second.String() != first.String() {
			t.Errorf("%s\nis written again as\n%s, %v", &first, &second, err)
		}
	}
}

func TestOtherJSONIsNoSnapshot(t *testing.T) {
	for content, want := range map[string]string{
		"":             "empty",
		`{"schema":1}`: "neither",
		`{"schema":2,"at":"2026-03-04T05:06:07Z"}`: "another version",
	} {
		if _, err := readSnapshot(strings.NewReader(content)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", content, err)
		}
	}
}

func TestASavedLockShowsTheSameSigns(t *testing.T) {
	at := time.UnixMilli(1772600767089)
	for ago, want := range map[time.Duration]judge.Sign{time.Second: inspect.SignRenewed, 8 * time.Second: inspect.SignStopped} {
		lock := &inspect.Lock{
			State: inspect.Held, Flags: []inspect.Flag{inspect.Stuck}, Waiters: inspect.Known(2), Expiry: inspect.Expiry{At: at.Add(time.Second)},
			Renewals: 9, LastRenewal: at.Add(-ago), RenewalPeriod: 3 * time.Second,
		}
		var out strings.Builder
		if err := WriteSnapshot(&out, inspect.Snapshot{At: at, Locks: []*inspect.Lock{lock}}); err != nil {
			t.Fatal(err)
		}
		s, err := readSnapshot(strings.NewReader(out.String()))
		if err != nil || s.Locks[0].Sign(at) != want || !s.Locks[0].Blocking() {
			t.Errorf("%v: sign %d is not read from %s", err, want, &out)
		}
	}
}

func TestACompleteSnapshotIsNotReadAsAFirstScan(t *testing.T) {
	for _, complete := range []bool{true, false} {
		var saved strings.Builder
		if err := WriteSnapshot(&saved, inspect.Snapshot{At: time.UnixMilli(1772600767089), Complete: complete}); err != nil {
			t.Fatal(err)
		}
		s, err := readSnapshot(strings.NewReader(saved.String()))
		if err != nil || (s.Scan.Passes > 0) != complete {
			t.Errorf("complete is %v: %+v, %v", complete, s.Scan, err)
		}
	}
}

func TestEveryCutOfASnapshotIsNamed(t *testing.T) {
	var whole strings.Builder
	locks := []*inspect.Lock{{ID: inspect.ID{Key: "a"}, State: inspect.Held}, {ID: inspect.ID{Key: "b"}, State: inspect.Held}}
	if err := WriteSnapshot(&whole, inspect.Snapshot{At: time.UnixMilli(1772600767089), Locks: locks}); err != nil {
		t.Fatal(err)
	}
	document := strings.TrimSpace(whole.String())
	for length := strings.Index(document, `"schema"`) + 1; length < len(document); length++ {
		if _, err := readSnapshot(strings.NewReader(document[:length])); !errors.Is(err, errCut) {
			t.Fatalf("%s\ngives %v", document[:length], err)
		}
	}
}
