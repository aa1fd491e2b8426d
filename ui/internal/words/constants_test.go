package words

import (
	"testing"

	"dlock/inspect"
	"dlock/inspect/evidence"
)

func TestReleasedConstantsHaveDisplayText(t *testing.T) {
	for _, value := range []string{
		evidence.WhyNoString, evidence.WhyTooLarge,
		string(inspect.OutChanged), string(inspect.OutCameBack),
	} {
		if got := Prose(value); string(got) == value {
			t.Errorf("%q is shown as it is stored", value)
		}
	}
}
