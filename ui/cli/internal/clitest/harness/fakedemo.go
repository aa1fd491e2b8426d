package harness

import (
	"context"
	"time"

	"dlock/demo"
	"dlock/demo/lab"
	"dlock/demo/store"
	"dlock/ui/cli/internal/clitest"
	"dlock/ui/tui"
)

// FakeDemo is a demo with a fixed status, which starts no servers.
type FakeDemo struct {
	tui.Lab
	Current demo.Status
	Stopped int
	StopErr error

	Ended     chan struct{}
	FinishErr error
	Modes     []demo.Mode
	ModeErrs  map[demo.Mode]error
}

func (f *FakeDemo) Status() demo.Status { return f.Current }

func (f *FakeDemo) Look(context.Context) demo.Status { return f.Current }

func (f *FakeDemo) URLs() []string {
	return []string{"redis://127.0.0.1:7101", "redis://127.0.0.1:7102"}
}

func (f *FakeDemo) LockURLs() []string { return f.URLs() }

func (f *FakeDemo) Stop() error { f.Stopped++; return f.StopErr }

func (f *FakeDemo) SetMode(_ context.Context, m demo.Mode) error {
	f.Modes = append(f.Modes, m)
	return f.ModeErrs[m]
}

func (f *FakeDemo) Done() <-chan struct{} { return f.Ended }

func (f *FakeDemo) Finish(context.Context) (demo.Status, error) { return f.Current, f.FinishErr }

func FinishedDemo(broken ...string) *FakeDemo {
	return &FakeDemo{Current: demo.Status{
		Started: clitest.Now.Add(-10 * time.Second), Kind: lab.Embedded, TTL: 6 * time.Second, Workers: make([]demo.Worker, 4),
		Scenario: demo.Scenarios[0], Store: "SQLite 3",
		Nodes:  []lab.Status{{Name: "n1", Addr: "127.0.0.1:7101", State: lab.Up}, {Name: "n2", Addr: "127.0.0.1:7102", State: lab.Down}},
		Grants: 120, Contended: 45, NoQuorum: 6, Losses: 1,
		Table: []demo.ModeTally{
			{Mode: demo.None, Ran: 5 * time.Second, Operations: 100, WaitP50: 5 * time.Microsecond, DoubleEntries: 7, Store: store.Audit{Oversold: 3, Lost: 4}},
			{Mode: demo.Fenced, Ran: 5 * time.Second, Operations: 20, WaitP50: 12 * time.Millisecond,
				Contended: 45, NoQuorum: 6, Losses: 1, Refused: 1, Shortfall: "slowed by n1", Why: "n1 was late", Voided: []string{"evict"}, Broken: broken},
		},
		Events: []demo.Event{{At: clitest.Now.Add(-8 * time.Second), Text: "kill n2"}},
	}}
}
