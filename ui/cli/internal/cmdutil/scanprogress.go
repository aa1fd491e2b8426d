package cmdutil

import (
	"context"
	"fmt"
	"sync"
	"time"

	"dlock/inspect"
)

// quietScan is how long a scan runs before its progress is shown.
const quietScan = 2 * time.Second

// scanProgress is the status line of the commands that scan once. All deployments share it.
type scanProgress struct {
	mu       sync.Mutex
	line     *StatusLine
	shown    string
	began    time.Time
	scans    int // under way; a Watch does not count, since its command shows the progress
	printing int // batches of locks, which the line must not overwrite
	percents map[scannedNode]int
}

type scannedNode struct{ deployment, name string }

// begin counts a scan until end is called.
func (p *scanProgress) begin(f *Factory) (end func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.scans == 0 {
		p.line = f.NewStatusLine()
		p.began = f.Now()
		p.percents = make(map[scannedNode]int)
	}
	p.scans++
	return func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.scans--
		p.show("")
	}
}

// hide removes the line until restore is called.
func (p *scanProgress) hide() (restore func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.printing++
	p.show("")
	return func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.printing--
	}
}

func (p *scanProgress) show(line string) {
	if line != p.shown {
		p.shown = line
		p.line.Show(line)
	}
}

// showScanProgress is [inspect.Config.ScanProgress].
func (f *Factory) showScanProgress(node string, percent int) {
	p := f.scanProgress
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.scans == 0 {
		return
	}
	p.percents[scannedNode{f.Deployment, node}] = percent
	elapsed := f.Now().Sub(p.began).Truncate(time.Second)
	if elapsed < quietScan || p.printing > 0 {
		return
	}
	sum := 0
	for _, one := range p.percents {
		sum += one
	}
	line := fmt.Sprintf("Scanning for %s", elapsed)
	if sum > 0 { // otherwise the servers do not report their size
		line += fmt.Sprintf(": %d%% of the keys", sum/len(p.percents))
	}
	p.show(line)
}

// progressInspector shows the progress of Look and Stream.
type progressInspector struct {
	Inspector
	f *Factory
}

func (i progressInspector) Look(ctx context.Context) (inspect.Snapshot, error) {
	defer i.f.scanProgress.begin(i.f)()
	return i.Inspector.Look(ctx)
}

func (i progressInspector) Stream(
	ctx context.Context, emit func(time.Time, []*inspect.Lock) error,
) (inspect.Snapshot, error) {
	defer i.f.scanProgress.begin(i.f)()
	return i.Inspector.Stream(ctx, func(at time.Time, locks []*inspect.Lock) error {
		defer i.f.scanProgress.hide()()
		return emit(at, locks)
	})
}
