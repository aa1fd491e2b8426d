package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/redis/go-redis/v9"

	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/lockcore/node"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/tui"
)

// observer is a command that runs until its context ends.
type observer struct {
	name      string
	out, errs harness.Transcript
	code      chan int
}

// startObserver runs a command. In place of the live view's screen, it traces and prints the keys of the locks.
func startObserver(ctx context.Context, s *harness.Site, args ...string) *observer {
	o := &observer{name: args[0], code: make(chan int, 1)}
	env := []string{"TERM=xterm", "DLOCK_NODES=" + s.URLs[0], "XDG_STATE_HOME=" + s.State, "DLOCK_TIMEOUT=10s", "DLOCK_INTERVAL=200ms"}
	p := newProgram(env, strings.NewReader(""), &o.out, &o.errs)
	if o.name == "top" {
		p.Terminal = func(any) (int, bool) { return 80, true }
		p.runTUI = func(ctx context.Context, c tui.Config, source tui.Source) error {
			return listLocks(ctx, c, source, &o.out)
		}
	}
	go func() { o.code <- p.main(ctx, args) }()
	return o
}

func listLocks(ctx context.Context, c tui.Config, source tui.Source, out io.Writer) error {
	var tracing sync.WaitGroup
	defer tracing.Wait()
	tracing.Go(func() {
		for tick := time.Tick(time.Second); ctx.Err() == nil; <-tick { // as a user presses o again
			_ = c.Sample(ctx, nil)
		}
	})
	err := source.Watch(ctx, func(s inspect.Snapshot) {
		for _, l := range s.Locks {
			_, _ = fmt.Fprintln(out, l.ID.Key)
		}
	})
	if errors.Is(err, context.Canceled) {
		return nil
	}
	return err
}

func TestLongRunningCommandsSurviveChangesOfACluster(t *testing.T) {
	t.Parallel()
	d := labtest.StartReplicatedCluster(t, 3)
	d.NoticeAfter(t, time.Minute) // a busy machine must not cause a failover
	s, nodes := on(t, d), d.Lab.Nodes()
	const tag = "{b}" // its slot is on the first primary
	slot, held := node.Slot(tag), "lock:"+tag+":leader"
	s.Do([]int{1}, "SET", held, uuid.NewString(), "PX", 3600_000)

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	recording := filepath.Join(t.TempDir(), "night.rec")
	who, watch := startObserver(ctx, s, "who", "--for", "1h", "--force"), startObserver(ctx, s, "watch", "--record", recording)
	why, top := startObserver(ctx, s, "why", "--for", "1h"), startObserver(ctx, s, "top")
	exporter := exportNodes(t, d.URL)

	// After each change, all must see a new lock on the server that then has the slot, and who must name its late holder.
	stillObserving := func(stage string, owner *redis.Client) {
		t.Helper()
		key, last := "lock:"+tag+":"+stage, ""
		labtest.Eventually(t, "the server to take a lock after "+stage,
			func() bool { return owner.Set(ctx, key+"-held", uuid.NewString(), time.Hour).Err() == nil })
		labtest.Eventually(t, "who, watch and the live view after "+stage, func() bool {
			if token := uuid.NewString(); owner.SetNX(ctx, key, token, 500*time.Millisecond).Val() {
				owner.Eval(ctx, harness.CompareAndDelete, []string{key}, last)
				last = token
			}
			named := strings.Contains(who.out.String(), "overrun  "+key+"  (high, confirmed")
			return named && strings.Contains(watch.out.String(), key) && strings.Contains(top.out.String(), key+"-held")
		})
		exporter.await(`dlock_.*` + stage + `-held.*`)
		for _, o := range []*observer{who, watch, why, top} {
			if len(o.code) > 0 {
				t.Fatalf("%s has ended after %s: %s", o.name, stage, o.errs.String())
			}
		}
	}
	stillObserving("start", labtest.Client(t, nodes[0]))

	d.OpenSlot(t, slot, 0, 1)
	d.MoveKeys(t, 0, 1, labtest.Client(t, nodes[0]).ClusterGetKeysInSlot(ctx, slot, 100).Val()...)
	d.CloseSlot(t, slot, 1)
	stillObserving("resharding", labtest.Client(t, nodes[1]))

	d.KillPrimary(t, nodes[1])
	promoted := labtest.Client(t, nodes[4])
	stillObserving("failover", promoted)

	d.NoticeAfter(t, time.Minute)
	if err := errors.Join(nodes[4].Kill(), nodes[4].Restart(ctx, false)); err != nil {
		t.Fatal(err)
	}
	d.NoticeAfter(t, time.Minute)
	stillObserving("restart", promoted)

	cancel()
	for o, codes := range map[*observer][]int{who: {exit.Incomplete}, watch: {exit.OK}, why: {exit.Incomplete, exit.Trouble}, top: {exit.OK}} {
		if code := <-o.code; code != codes[0] && code != codes[len(codes)-1] {
			t.Errorf("%s: exit code %d: %s", o.name, code, o.errs.String())
		}
	}
	if code, errs := exporter.end(); code != exit.OK {
		t.Errorf("export: exit code %d: %s", code, errs)
	}
	if e := s.Run("watch", "--from", recording); !strings.Contains(e.Out, ":restart") {
		t.Errorf("the recording ends early: %+v", e)
	}
}
