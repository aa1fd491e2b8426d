package record

import (
	"strings"
	"testing"

	"dlock/inspect"
	"dlock/inspect/judge"
)

func TestWhatATextImpliesIsStoredToo(t *testing.T) {
	why := inspect.Reason{Cause: judge.CauseLost, LostOn: []string{"n7"}}
	s := steady(0)
	s.Events = []inspect.Event{{At: s.At, Kind: inspect.Released, Key: "a", Text: why.Text(inspect.Released), Reason: &why}}
	finding := inspect.Finding{ID: "stuck", Text: "Held for 11m, longer than 1m17s."}.Recovered(s.At)
	s.Findings = []inspect.NodeFinding{{Finding: finding}}

	line, err := newEncoder().encode(&s, news{}, true)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{`["n7"]`, ",77000]"} {
		if !strings.Contains(string(line), want) {
			t.Errorf("%s is missing from %s", want, line)
		}
	}
}
