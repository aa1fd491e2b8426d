package lockcore_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"dlock/lockcore"
)

func TestNoWaitForAQuarantineThatCannotEnd(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		opts   []lockcore.Option
		outage time.Duration
		want   error
		within time.Duration // of fake time
	}{
		"without a wait":     {[]lockcore.Option{lockcore.WithoutWait()}, time.Minute, lockcore.ErrNoQuorum, 2 * time.Second},
		"the default wait":   {nil, time.Minute, lockcore.ErrNoQuorum, lockcore.DefaultWait + time.Second},
		"a witness restarts": {[]lockcore.Option{lockcore.WithoutWait()}, 500 * time.Millisecond, nil, 15 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			playRestarts(t, 3, nil, func(s *scene) {
				s.is("a run", s.acquire("job", tenMinutes).Release(background), nil)
				s.exit()
				s.nodes[0].restart(nil)
				s.nodes[1].site.crash()
				defer s.nodes[1].site.recover()
				defer time.AfterFunc(c.outage, s.nodes[1].site.recover).Stop()
				l, err := lockcore.New(s.newClient().nodes)
				if err != nil {
					panic(err)
				}
				defer l.Close()
				began := time.Now()
				s.is("the attempt", l.Do(background, "job", noWork, c.opts...), c.want)
				if took := time.Since(began); took > c.within {
					t.Errorf("it took %v", took)
				}
			})
		})
	}
}

func TestAFailedRenewalNamesTheNodesThatLackTheLock(t *testing.T) {
	t.Parallel()
	for want, lose := range map[string]func(s *scene){
		"in quarantine":          func(s *scene) { s.nodes[0].redis.FlushAll() },
		"does not have the lock": func(s *scene) { s.nodes[0].redis.Del("lock:job") },
	} {
		playRestarts(t, 3, nil, func(s *scene) {
			k := s.acquire("job", unrenewed)
			lose(s)
			s.nodes[1].site.crash()
			defer s.nodes[1].site.recover()
			err := k.Extend(background)
			if few, ok := errors.AsType[*lockcore.NoQuorumError](err); !ok || len(few.Nodes) != 2 ||
				few.Answered() != 2 || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want two nodes and %q", err, want)
			}
		})
	}
}

func TestAQuarantineIsShownInSeconds(t *testing.T) {
	for left, want := range map[time.Duration]string{time.Hour + 30984*time.Millisecond: "for 1h0m31s,", 200 * time.Millisecond: "for 1s,"} {
		if got := (&lockcore.QuarantineError{Left: left}).Error(); !strings.Contains(got, want) {
			t.Errorf("%s: want %s", got, want)
		}
	}
}
