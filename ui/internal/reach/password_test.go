package reach

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"dlock/ui/internal/shell"
)

func TestWhenAPasswordIsFetched(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		runs := 0
		s := &Source{ttl: time.Minute, fetch: func() (string, error) {
			time.Sleep(time.Second)
			runs++
			if runs > 4 {
				return "", errors.New("logged out")
			}
			return fmt.Sprint("token-", runs), nil
		}}
		want := func(when string, limit time.Duration, password string) {
			ctx, cancel := context.WithTimeout(t.Context(), limit)
			defer cancel()
			if got, err := s.Password(ctx); got != password || (err != nil) != (password == "") {
				t.Errorf("%s: %q, %v", when, got, err)
			}
		}
		var all sync.WaitGroup
		for range 5 {
			all.Go(func() { want("together", time.Hour, "token-1") })
		}
		all.Wait()
		time.Sleep(59 * time.Second)
		want("within its time", time.Hour, "token-1")
		time.Sleep(time.Second)
		want("after its time", time.Hour, "token-2")
		s.Refused()
		want("just refused", time.Hour, "token-2")
		time.Sleep(pause)
		want("refused", time.Hour, "token-3")
		time.Sleep(time.Minute)
		want("in a hurry", time.Second, "token-3")
		want("after the hurry", time.Hour, "token-4")
		time.Sleep(time.Minute)
		want("the command fails", time.Hour, "token-4")
		s.Refused()
		want("and the last is refused", time.Hour, "")
		if got := s.Secrets().Redact("token-1 token-4"); got != "[hidden] [hidden]" {
			t.Error(got)
		}
	})
}

func TestASlowCommandDoesNotStopConnectionsWithoutADeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		runs, takes := 0, []time.Duration{0, time.Minute, 3 * time.Second, 5 * time.Second, time.Minute}
		s := &Source{ttl: time.Hour, fetch: func() (string, error) {
			time.Sleep(takes[runs])
			runs++
			return fmt.Sprint("token-", runs), nil
		}}
		want := func(when, password string, waits time.Duration) {
			began := time.Now()
			got, err := s.Password(t.Context())
			if got != password || err != nil || time.Since(began) != waits {
				t.Errorf("%s: %q, %v after %v", when, got, err, time.Since(began))
			}
		}
		want("at first", "token-1", 0)
		time.Sleep(time.Hour)
		want("after its time", "token-1", fetchTimeout)
		want("the next connection", "token-1", 0)
		s.Refused()
		want("refused", "token-2", time.Minute-fetchTimeout)
		time.Sleep(time.Hour)
		want("faster than the last time", "token-3", 3*time.Second)
		time.Sleep(time.Hour)
		want("of usual speed", "token-4", 5*time.Second)
		time.Sleep(time.Hour)
		want("much slower than usual", "token-4", 10*time.Second)
		time.Sleep(time.Minute)
	})
}

func TestAnnouncedAddressesAreOnlyAddresses(t *testing.T) {
	tunnel, _ := NewTunnel("nc %h %p", shell.Runner{})
	for addr, want := range map[string]string{
		"h:1": "nc h 1", "[::1]:2": "nc ::1 2", "-l:1": "", "a;b:1": "", "u@h:1": "", "h:-l": "", ":1": "", "/a.sock": "",
	} {
		if got, err := tunnel.Line(addr); got != want || (err != nil) != (want == "") {
			t.Errorf("%s: %q, %v", addr, got, err)
		}
	}
}
