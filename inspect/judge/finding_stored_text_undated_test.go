package judge

import (
	"testing"
	"time"
)

func TestUndatedDoesNotDependOnTheWordingOfTheText(t *testing.T) {
	f := Finding{ID: "restarted", At: happenedAt(time.Unix(1000, 0)), Text: "3s ago, n1 came back.", Undated: "n1 restarted."}
	if got := f.Recovered(time.Unix(1003, 0)); got != f {
		t.Errorf("%+v", got)
	}
}
