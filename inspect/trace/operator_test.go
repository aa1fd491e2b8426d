package trace

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

// hashRecorder keeps the hash of the last script that was sent to it.
type hashRecorder struct {
	redis.Scripter
	hash string
}

func (r *hashRecorder) EvalSha(_ context.Context, hash string, _ []string, _ ...any) *redis.Cmd {
	r.hash = hash
	return redis.NewCmdResult(int64(1), nil)
}

// withOperator replaces FORCE and UNDO in rows with the calls of dlock's own scripts.
func withOperator(t *testing.T, rows string) string {
	t.Helper()
	reading := evidence.Decode(dialect.Text("lock:k", tokenA), dialect.Libraries{})
	release, err := reading.Release("lock:k", tokenA, 0)
	if err != nil {
		t.Fatal(err)
	}
	undo, err := reading.Undo("lock:k", tokenA, 0, false)
	if err != nil {
		t.Fatal(err)
	}
	var forced, undone hashRecorder
	undo.Left = -1
	if _, err := release.Script.Run(t.Context(), &forced); err != nil {
		t.Fatal(err)
	}
	if _, err := undo.Run(t.Context(), &undone, time.Now); err != nil {
		t.Fatal(err)
	}
	return strings.NewReplacer("FORCE", "EVALSHA "+forced.hash+" 1 k", "UNDO", "EVALSHA "+undone.hash+" 1 k 0").Replace(rows)
}

func TestAForcedReleaseIsAFindingOnlyIfItsHolderActsAgain(t *testing.T) {
	const (
		taken    = "0 1 PING; 0 1 DEL k; 10 1 SET k $A NX EX 10;"
		force    = "9000 9 FORCE $A | GET k | DEL k;"
		next     = "9100 2 SET k $B NX EX 10; 9500 2 EVALSHA r 1 k $B | get k | del k;"
		restored = "9100 9 UNDO SET $A | PTTL k | SET k $A PX 900;"
	)
	for _, c := range []struct{ name, rows, want string }{
		{"a dead holder, late in its TTL", taken + force + next, ""},
		{"a constant value", "0 1 DEL k; 10 1 SET k 1 NX EX 10; 50 9 FORCE 1 | GET k | DEL k; 60 2 SET k 1 NX EX 10", ""},
		{"a release that comes after the expiry", taken + "11000 9 FORCE $A | GET k", ""},
		{"a release that is repeated", taken + force + "9200 9 FORCE $A | GET k", ""},
		{"its holder releases it", taken + force + next + "9600 1 EVALSHA r 1 k $A | get k", "lost confirmed"},
		{"its holder deletes the next hold", taken + force + "9100 2 SET k $B NX EX 10; 9200 1 DEL k",
			"lost confirmed, foreign-release confirmed"},
		{"its holder goes on after an undo", taken + force + restored + "9200 1 EVALSHA r 1 k $A | get k | del k", ""},
	} {
		r := replayed(t, withOperator(t, c.rows))
		if found(r) != c.want {
			t.Errorf("%s: found %q, want %q", c.name, found(r), c.want)
		}
		if strings.Contains(clients(r), "9 ") {
			t.Errorf("%s: the operator is among the clients: %s", c.name, clients(r))
		}
	}
}

func TestAForcedReleaseTeachesNothingAboutClients(t *testing.T) {
	r := replayed(t, withOperator(t, "0 1 DEL k; 10 1 SET k $A NX EX 10; 5000 9 FORCE $A | GET k | DEL k"))
	history := r.Holds(0).History("lock:k")
	if len(history) != 1 || !history[0].Forced || history[0].Ending != Released {
		t.Errorf("its holds are %+v", history)
	}
	l := r.Locks()[0]
	if l.ChecksToken || l.DeletedByOthers > 0 || r.Holds(0).Group("lock:k").Released > 0 {
		t.Errorf("it counts as a client's release: %+v", l)
	}
}

func TestDlocksOwnCommandsAreNotCounted(t *testing.T) {
	isDlock := func(addr string) evidence.Maybe[bool] { return evidence.Known(strings.HasPrefix(addr, "10.0.0.9:")) }
	r := New(Config{})
	r.CountCommands(0, "lock:k")
	sample(t, r, 1, withOperator(t, "0 9 WATCH k; 1 9 FORCE $A | GET k | DEL k; 2 9 UNDO HSET $A 1 | PEXPIRE k 9 | HSET k $A 1;"+
		"3 2 WATCH k"))
	got := r.Commands(isDlock)
	if len(got) != 1 || got[0].Host != "10.0.0.2" {
		t.Errorf("counted %+v", got)
	}
}

func TestDlocksOwnReadIsNoLateRelease(t *testing.T) {
	for isDlock, want := range map[bool]int{true: 0, false: 1} {
		r := New(Config{})
		r.SetInspectors(func(string) evidence.Maybe[bool] { return evidence.Known(isDlock) })
		sample(t, r, 1, "0 1 DEL k; 10 1 SET k $A NX PX 100; 200 2 SET k $B NX PX 900; 300 1 GET k")
		if got := r.table.locks[lockID{0, "lock:k"}].group.reads.late; got != want {
			t.Errorf("a connection of dlock: %v; %d late reads, want %d", isDlock, got, want)
		}
	}
}
