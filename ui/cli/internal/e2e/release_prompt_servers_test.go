package e2e

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"dlock/inspect"
	"dlock/ui/cli/internal/clitest"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/cmdutil"
)

func TestThePromptWrapsBetweenAddresses(t *testing.T) {
	l := clitest.Lock("lock:a", clitest.Never, slices.Repeat([]string{harness.UniqueToken}, 5)...)
	fake := &harness.FakeInspector{Snapshot: clitest.Snapshot(5, []inspect.Lock{l})}
	for i := range fake.Snapshot.Target.Nodes {
		fake.Snapshot.Target.Nodes[i].Addr = fmt.Sprintf("redis%d.internal:6379", i+1)
	}
	var out, errs bytes.Buffer
	p := harness.NewProgram([]string{"DLOCK_AUDIT=none", "NO_COLOR=1"}, strings.NewReader("no\n"), &out, &errs)
	p.Terminal = func(any) (int, bool) { return 80, true }
	p.Connect = func(*cmdutil.Factory, bool) (*cmdutil.Connection, error) {
		return &cmdutil.Connection{Inspector: fake, Close: func() {}}, nil
	}
	p.Main(t.Context(), []string{"release", "lock:a"})
	if !strings.Contains(errs.String(), "redis3.internal:6379,\nredis4.internal:6379,") {
		t.Error(&errs)
	}
}
