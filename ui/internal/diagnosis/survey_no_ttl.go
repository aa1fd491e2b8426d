package diagnosis

import (
	"cmp"
	"time"

	"dlock/inspect"
)

// minAgeWithoutTTL is for how long a lock without a TTL must be known to have been held before a survey
// calls it a problem.
const minAgeWithoutTTL = 5 * time.Second

// withMinAge wraps assess so that a lock without a TTL is no problem until it is minAgeWithoutTTL old. Several
// libraries set no TTL, so on a busy system a run would otherwise often report a healthy hold that has just begun.
func withMinAge(assess func(*inspect.Lock) inspect.Assessment, now time.Time) func(*inspect.Lock) inspect.Assessment {
	return func(l *inspect.Lock) inspect.Assessment {
		a := assess(l)
		due := cmp.Or(a.Age.Since(), now).Add(minAgeWithoutTTL)
		lostItsTTL := l.FullTTL > 0
		isHeldWithoutTTL := a.Status.Name == inspect.StatusNoExpiry && l.State == inspect.Held && l.OnRedis()
		if isHeldWithoutTTL && !lostItsTTL && now.Before(due) {
			a.Status = inspect.Status{Name: inspect.StatusHeld}
			a.Conclusion = inspect.SeemsUndecided
			a.Due = due
		}
		return a
	}
}
