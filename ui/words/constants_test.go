package words

import (
	"testing"

	"dlock/inspect"
	"dlock/inspect/ensemble"
	"dlock/inspect/evidence"
	"dlock/inspect/textfile"
	"dlock/lockcore"
)

func TestReleasedConstantsHaveDisplayText(t *testing.T) {
	for _, value := range []string{
		string(lockcore.LossExpired), string(lockcore.LossGone), string(lockcore.LossTaken),
		string(lockcore.LossSuspended), string(lockcore.LossMaxHold),
		evidence.WhyNoString, evidence.WhyTooLarge, ensemble.PatroniRefusal, textfile.NotUTF8,
		string(inspect.OutChanged), string(inspect.OutCameBack),
	} {
		if got := Prose(value); string(got) == value {
			t.Errorf("%q is shown as it is stored", value)
		}
	}
}
