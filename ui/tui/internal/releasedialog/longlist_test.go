package releasedialog

import "testing"

func TestOnlyTheProgressOfALongListWaitsForATick(t *testing.T) {
	for name, c := range map[string]struct {
		step  releaseStep
		locks int
		want  bool
	}{
		"a short list":    {releaseSending, longList, false},
		"a long list":     {releaseSending, longList + 1, true},
		"its last result": {releaseDone, longList + 1, false},
		"a new question":  {releaseConfirming, longList + 1, false},
	} {
		d := Dialog{release: &releaseDialog{step: c.step, items: make([]attempt, c.locks)}}
		if d.SendsLongList() != c.want {
			t.Errorf("%s: want %v", name, c.want)
		}
	}
}
