package diagnosis

import (
	"cmp"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
)

// withRenewalTrace puts a longer run before the check of a holder that renews less often than this run has watched,
// since only a traced renewal gives its address.
func (c explainedLock) withRenewalTrace(check Step) []Step {
	const margin = 5 * time.Second
	client := c.client()
	isNamed := client.Traced.Addr != "" || client.Identity == lockdesc.ByName
	canTrace := c.Run.Traced > 0 && c.Run.NoTrace == ""
	period := cmp.Or(c.Lock.RenewalPeriod, c.Holder.Period)
	isSlow := c.Holder.Renewal == inspect.RenewalOnTime && period > c.now.Sub(c.Run.Began)
	if isNamed || !canTrace || !isSlow || c.Holder.RenewedByWaiters {
		return []Step{check}
	}

	length := text.RoundUp(period.Round(time.Second)+margin, margin)
	check.Lead = ""
	check.Commands = nil
	trace := Step{
		Kind:     StepTrace,
		Advice:   "Its holder renews it less often than dlock has watched.",
		Lead:     "To get its address:",
		Commands: c.Why(c.Lock.ID.Key, lengthOption(length)...),

		IsLongerRun: true,
	}
	return []Step{trace, check}
}
