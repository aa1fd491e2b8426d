package trace

import (
	"fmt"
	"strings"
	"testing"
)

// The replay ends after each step of each run, since the verdict must not depend on when it is read.
func TestAnOverrunStaysConfirmedWhateverItsTokensLookLike(t *testing.T) {
	const script, del = "EVALSHA r 1 k TOKEN | get k", "DEL k"
	for _, c := range []struct{ form, release string }{
		{"0.%d123456789012345", script}, {"%d.123456789012345e-05", script}, {"0.%d123456789012345", del},
		{`\xff\x01\x9c\x0%d`, script}, {`\xff\x01\x9c\x0%d\xe1\x07\x88\xfe\x10\x93`, script},
		{"48%d", script}, {"557700679194777941%d", script}, {"170000000%d", script},
	} {
		rows := "0 1 SET k " + fmt.Sprintf(c.form, 9) + " NX PX 1000; 100 1 DEL k;"
		for run := 1; run <= 4; run++ {
			start, value := 3000*run, fmt.Sprintf(c.form, run)
			release := strings.ReplaceAll(c.release, "TOKEN", value)
			for step, command := range []string{"SET k " + value + " NX PX 500", "PING", release} {
				rows += row(start+1000*step, "1", command)
				got := found(replayed(t, rows+row(start+1000*step+1, "9", "PING")))
				if run > 1 && got != "overrun confirmed" {
					t.Errorf("%s, %s, run %d, step %d: %q", c.form, c.release, run, step, got)
				}
			}
		}
	}
}

func TestShortValuesAreTokensOnlyIfTheyDiffer(t *testing.T) {
	for values, want := range map[string]bool{"4711 815 9001": true, `\xff\x01 \x9c\x02`: true, "4711": false, "4711 4711": false, "2 3 2": false} {
		var rows string
		for i, value := range strings.Fields(values) {
			rows += row(200*i, "1", "DEL k") + row(200*i+100, "1", "SET k "+value+" NX PX 1000")
		}
		got := replayed(t, rows).Locks()[0].Unique
		if got != want {
			t.Errorf("%s: unique is %v", values, got)
		}
	}
}
