package diagnosis

import (
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/inspect/trace"
)

func TestNoClientCanAcquireALockOnlyOnceItsTokenHasStayed(t *testing.T) {
	const never, inUse, forNow = "cannot be acquired by any client", "may still be acquiring it", "has no free quorum now"
	released := func(ago time.Duration) func(*inspect.Lock) {
		return func(l *inspect.Lock) {
			l.Traced = &inspect.Traced{Holds: []inspect.TracedHold{{Ending: trace.Released, End: now.Add(-ago)}}}
		}
	}
	for name, c := range map[string]struct {
		run    time.Duration
		change func(*inspect.Lock)
		want   string
	}{
		"it stays":            {time.Minute, func(*inspect.Lock) {}, never},
		"a short run":         {3 * time.Second, func(*inspect.Lock) {}, forNow},
		"an old hold":         {3 * time.Second, func(l *inspect.Lock) { l.HeldSince = now.Add(-time.Hour) }, never},
		"a new token":         {time.Minute, func(l *inspect.Lock) { l.Copies[0].AbsentAt = evidence.MomentOf(now.Add(-time.Second)) }, forNow},
		"a traced release":    {time.Minute, released(2 * time.Second), inUse},
		"a release, long ago": {time.Minute, released(30 * time.Second), never},
		"a replaced token": {time.Minute, func(l *inspect.Lock) {
			l.Copies[0].Change = inspect.HandedOver
			l.Copies[0].ChangedAt = now.Add(-time.Second)
		}, inUse},
	} {
		t.Run(name, func(t *testing.T) {
			scene := redlockScene()
			l := scene.Add("lock:a", inspect.Assessment{Status: inspect.Status{Name: inspect.StatusUnknown}})
			l.State = inspect.Unknown
			l.HeldSince = time.Time{}
			l.Votes = inspect.Votes{Need: 2, Agree: 1, Of: 3, Unreachable: 1}
			l.Copies = append(l.Copies,
				inspect.Copy{Node: "n2", Answer: inspect.AnswerUnreachable}, inspect.Copy{Node: "n3", Answer: inspect.AnswerFree})
			c.change(l)

			s := surveyOf(scene, c.run, asking("lock:a"))
			answer := s.writer().Explain(*s.Asked)
			wantIn(t, string(answer.Sentence), c.want, "taken on n1", "n2 is unreachable")
			if c.want == inUse {
				wantIn(t, flat(answer.Steps...), "Restore the unreachable nodes", "!expire")
			}
		})
	}
}
