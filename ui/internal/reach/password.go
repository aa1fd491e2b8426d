package reach

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"dlock/lockcore/node"
	"dlock/ui/internal/shell"
)

// mostRemembered is how many earlier passwords stay hidden in what is shown.
const mostRemembered = 8

// fetchTimeout is how long a fetch may delay connections that could try the last password instead. That password may
// have expired, which would make a healthy node look down, so a slower command gets twice the time of its last success.
const fetchTimeout = 2 * time.Second

// Source gives a password that may change. It is a [node.PasswordSource], and safe for
// concurrent use.
type Source struct {
	fetch   func() (string, error)
	ttl     time.Duration
	secrets atomic.Pointer[node.Secrets]

	mu       sync.Mutex
	fetching chan struct{} // closed when the fetch under way is over; nil if there is none
	began    time.Time     // of that fetch
	took     time.Duration // for the last successful fetch
	password string
	err      error
	fetched  time.Time
	refused  bool
	known    []string
}

// Reread returns a source that calls read for each connection. While read fails, as it may in the
// middle of a rotation, the last password is used.
func Reread(first string, read func() (string, error)) *Source {
	last := first
	return &Source{fetch: func() (string, error) {
		if password, err := read(); err == nil {
			last = password
		}
		return last, nil
	}}
}

// Command returns a source that keeps the first line that a command prints for ttl.
func Command(line string, r shell.Runner, ttl time.Duration) *Source {
	return &Source{ttl: ttl, fetch: func() (string, error) {
		// The command outlasts a connection that gives up: the next one needs the answer.
		out, err := r.Output(context.Background(), line)
		if failed, ok := errors.AsType[*shell.Error](err); ok && failed.Said != "" {
			return "", errors.New("the command " + failed.What + "; run it manually to see its output, which may contain a secret")
		}
		password, _, _ := strings.Cut(out, "\n")
		password = strings.TrimSuffix(password, "\r")
		if err == nil && password == "" {
			err = errors.New("the command printed no password on its first line")
		}
		return password, err
	}}
}

// Password returns the password for a new connection. Those who ask at the same time
// share one fetch.
func (s *Source) Password(ctx context.Context) (string, error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	keep := s.ttl
	if s.err != nil || s.refused {
		keep = min(keep, pause)
	}
	if time.Since(s.fetched) >= keep {
		s.awaitFetch(ctx)
	}

	switch {
	case ctx.Err() != nil:
		return "", ctx.Err()
	case s.err != nil && !s.usable():
		return "", s.err
	}
	return s.password, nil
}

// awaitFetch starts a fetch unless one is under way, and waits for it. s is locked, except during the wait.
func (s *Source) awaitFetch(ctx context.Context) {
	if s.fetching == nil {
		s.fetching = make(chan struct{})
		s.began = time.Now()
		go s.renew()
	}

	// Neither polling nor a renewal can wait for a slow command, and the last password may do.
	var urgent <-chan time.Time
	if s.usable() {
		wait := max(fetchTimeout, 2*s.took) - time.Since(s.began)
		deadline, limited := ctx.Deadline()
		if limited {
			wait = min(wait, time.Until(deadline)/4)
		}
		urgent = time.After(wait)
	}

	done := s.fetching
	s.mu.Unlock()
	select {
	case <-done:
	case <-urgent:
	case <-ctx.Done():
	}
	s.mu.Lock()
}

// usable reports that there is a password that no server has refused. s is locked.
func (s *Source) usable() bool { return s.password != "" && !s.refused }

func (s *Source) renew() {
	password, err := s.fetch()
	s.mu.Lock()
	defer s.mu.Unlock()
	// By the wall clock: a token also expires while a laptop sleeps.
	s.err = err
	s.fetched = time.Now().Round(0)
	if err == nil {
		s.password = password
		s.refused = false
		s.took = time.Since(s.began)
		if !slices.Contains(s.known, password) {
			s.known = append(s.known[max(0, len(s.known)-mostRemembered):], password)
			// Of a password with several lines a server may repeat one.
			lines := strings.FieldsFunc(strings.Join(s.known, "\n"), func(r rune) bool {
				return r == '\r' || r == '\n'
			})
			s.secrets.Store(new(node.NewSecrets(append(lines, s.known...)...)))
		}
	}
	close(s.fetching)
	s.fetching = nil
}

// Refused records that a server rejected the password, so that it is fetched again before its TTL is over.
func (s *Source) Refused() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.refused = true
}

// Secrets hides the passwords that were given out lately.
func (s *Source) Secrets() node.Secrets {
	if known := s.secrets.Load(); known != nil {
		return *known
	}
	return node.Secrets{}
}
