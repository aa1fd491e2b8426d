package trace

import (
	"fmt"
	"strings"
	"testing"

	"dlock/inspect/evidence"
)

func TestCommandsAreCountedByHost(t *testing.T) {
	r := New(Config{})
	r.CountCommands(0, "lock:k")
	sample(t, r, 1, "0 1 PEXPIRE k 25000; 10 1:2 PEXPIRE k 25000; 20 2 EVALSHA r 1 k $A | get k; 30 2 DEL other k; 31 2 DEL other;"+
		"40 3 PTTL k; 41 3 OBJECT IDLETIME k; 42 3 GET k; 50 4 GET k; 60 5 SET other k; 70 5 PUBLISH k 1")
	const want = "[{{10.0.0.1 PEXPIRE false} 2 } {{10.0.0.2 DEL false} 1 } {{10.0.0.2 GET true} 1 } {{10.0.0.4 GET false} 1 }]"
	got := fmt.Sprint(r.Commands(nil))
	if got != want {
		t.Error(got)
	}
}

func TestCommandsOnABinaryKeyAreCounted(t *testing.T) {
	const line = `+1700000000.000001 [%d 10.0.0.1:1] "EXPIRE" "a\"\n\xff" "5"` + "\r\n"
	r := New(Config{})
	r.CountCommands(3, "a\"\n\xff")
	_, _, err := r.ReadSample(strings.NewReader(fmt.Sprintf(line+line, 0, 3) + ">3\r\n"))
	got := r.Commands(nil)
	if err != nil || len(got) != 1 || got[0].Count != 1 || !got[0].Renews() {
		t.Errorf("%+v, %v", got, err)
	}
}

func TestReadingAnExpiryIsNoRenewal(t *testing.T) {
	for name, want := range map[string]bool{"EXPIRE": true, "PEXPIREAT": true, "EXPIRETIME": false, "PEXPIRETIME": false, "TTL": false} {
		if (Command{Name: name}).Renews() != want {
			t.Errorf("%s renews: want %v", name, want)
		}
	}
}

func TestOnlyTheReadsOfDlocksConnectionsAreLeftOut(t *testing.T) {
	r := New(Config{})
	r.CountCommands(0, "lock:k")
	sample(t, r, 1, "0 1 PTTL k; 1 1:2 HGETALL k; 10 2 HGETALL k; 20 2 HGETALL k; 30 3 PTTL k")
	listed := func(addr string) evidence.Maybe[bool] { return evidence.Known(strings.HasPrefix(addr, "10.0.0.1:")) }
	got := fmt.Sprint(r.Commands(listed))
	if got != "[{{10.0.0.2 HGETALL false} 2 } {{10.0.0.3 PTTL false} 1 }]" {
		t.Errorf("with a list of clients: %s", got)
	}
	got = fmt.Sprint(r.Commands(nil))
	if got != "[{{10.0.0.2 HGETALL false} 2 }]" {
		t.Errorf("without one: %s", got)
	}
}

func TestDlocksQuestionsAboutARecordAreLeftOut(t *testing.T) {
	r := New(Config{})
	r.CountCommands(0, "lock:k")
	sample(t, r, 1, "0 1 HMGET k wait; 1 1 SISMEMBER k a; 10 2 HMGET k user; 20 3 PTTL k; 21 3 EXISTS k")
	listed := func(addr string) evidence.Maybe[bool] {
		return evidence.Maybe[bool]{Value: addr == "10.0.0.1:5000", Known: addr != "10.0.0.3:5000"}
	}
	if got := fmt.Sprint(r.Commands(listed)); got != "[{{10.0.0.2 HMGET false} 1 } {{10.0.0.3 EXISTS false} 1 }]" {
		t.Error(got)
	}
}

func TestACallThatRunsNothingIsCounted(t *testing.T) {
	r := New(Config{})
	r.CountCommands(0, "lock:k")
	sample(t, r, 1, "0 1 EVALSHA s 1 k $A; 10 1 EVALSHA s 2 other k $A; 20 1 EVALSHA r 1 k $A | get k; 30 2 FCALL f 1 k;"+
		"40 3 EVALSHA r 1 k | get other; 50 3 EVALSHA s 1 other k; 60 3 EVALSHA s 9; 70 3 EVALSHA s -1 k; 80 3 EVAL")
	const want = "[{{10.0.0.1 EVALSHA false} 2 } {{10.0.0.1 GET true} 1 } {{10.0.0.2 FCALL false} 1 }]"
	got := r.Commands(nil)
	if fmt.Sprint(got) != want || !got[0].IsEmptyCall() || got[1].IsEmptyCall() {
		t.Error(got)
	}
}
