package words

import (
	"testing"

	"dlock/inspect/dialect"
)

func TestAHashDoesNotLookLikeAValue(t *testing.T) {
	hash := dialect.Mask("abc")
	if live, printed := (Voice{Live: true}).Token(hash), (Voice{}).Token(hash); live != "sha256:ba7816" || printed != "sha256:ba7816bf8f01cfea" {
		t.Errorf("%q, %q", live, printed)
	}
}
