package harness

import (
	"bytes"
	"io"
	"runtime"
	"strings"
	"sync"
)

// Transcript is output that a test reads while the program writes it.
type Transcript struct {
	mu   sync.Mutex
	text strings.Builder
}

func (b *Transcript) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(p)
}

func (b *Transcript) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.String()
}

// Gauge is a writer that counts lines, and samples the heap's size at every thousandth write.
type Gauge struct {
	Lines, writes int
	Peak          uint64
}

func (g *Gauge) Write(b []byte) (int, error) {
	g.Lines += bytes.Count(b, []byte{'\n'})
	g.writes++
	if g.writes%1000 == 1 {
		var now runtime.MemStats
		runtime.ReadMemStats(&now)
		g.Peak = max(g.Peak, now.HeapInuse)
	}
	return len(b), nil
}

// typedLines answers each prompt with the result of the next function.
type typedLines []func() string

func (l *typedLines) Read(p []byte) (int, error) {
	if len(*l) == 0 {
		return 0, io.EOF
	}
	next := (*l)[0]
	*l = (*l)[1:]
	return copy(p, next()+"\n"), nil
}
