package shell

import (
	"io"
	"os"
	"regexp"
	"strings"
	"sync"
	"time"
)

// tail keeps the end of what a command writes to w.
type tail struct {
	r, w *os.File
	most int
	read chan struct{}

	mu   sync.Mutex
	kept []byte
}

func newTail(most int) (*tail, error) {
	r, w, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	t := &tail{r: r, w: w, most: most, read: make(chan struct{})}
	go func() {
		defer close(t.read)
		_, _ = io.Copy(t, r)
	}()
	return t, nil
}

func (t *tail) Write(b []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.kept = append(t.kept, b...)
	t.kept = t.kept[max(0, len(t.kept)-t.most):]
	return len(b), nil
}

// finish returns what was kept, once the command has ended.
func (t *tail) finish() string {
	_ = t.w.Close()
	select {
	case <-t.read:
	case <-time.After(parting): // a daemon has inherited the pipe
	}
	_ = t.r.Close()
	t.mu.Lock()
	defer t.mu.Unlock()
	return string(t.kept)
}

// lastWords joins the last lines that fit into a message. Banners come first, and
// causes last.
func lastWords(message string) string {
	const mostLines = 3
	const mostBytes = 200
	login := regexp.MustCompile(`://\S*@`) // the user and password in a URL, such as a proxy's
	var lines []string
	for line := range strings.Lines(login.ReplaceAllString(message, "://[hidden]@")) {
		line = strings.TrimSuffix(strings.TrimSpace(line), ".")
		if line != "" {
			lines = append(lines, strings.ToValidUTF8(line[:min(len(line), mostBytes)], ""))
		}
	}
	for len(lines) > mostLines || len(strings.Join(lines, "; ")) > mostBytes {
		lines = lines[1:]
	}
	return strings.Join(lines, "; ")
}
