package e2e

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/ui/cli/internal/clitest/harness"
)

func TestDoctorEstimatesTheCostOfWatching(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	const live, export, who, exportAll = 0, 1, 2, 3
	perSecond := func(args ...string) (costs [4]int) {
		e := s.Run(append([]string{"doctor", "--watch", "0", "-o", "json"}, args...)...)
		harness.WantJSON(t, "doctor", e.Out)
		var d struct {
			Costs []struct {
				PerSecond int `json:"commands_per_second"`
			}
		}
		if err := json.Unmarshal([]byte(e.Out), &d); err != nil || len(d.Costs) < exportAll {
			t.Fatalf("%v in %s", err, e.Out)
		}
		for n, c := range d.Costs {
			costs[n] = c.PerSecond
		}
		return costs
	}
	idle := perSecond()
	for n := range 20 {
		s.Do([]int{1}, "SET", fmt.Sprint("billing:", n, ":lock"), labtest.Token(n), "EX", 3600)
	}
	usual := perSecond()
	if usual[export] <= idle[export] || usual[live] <= idle[live] || usual[who] <= idle[who] {
		t.Errorf("%v without locks, and %v with locks under other names", idle, usual)
	}
	prefixed := perSecond("--prefix", "lock:")
	if usual[exportAll] != 0 || prefixed[export] != idle[export] || prefixed[exportAll] <= prefixed[export] {
		t.Errorf("%v by default, and %v with a prefix, which needs export --all", usual, prefixed)
	}
	if slower := perSecond("--interval", "5s"); slower[live] >= usual[live] || slower[who] >= usual[who] {
		t.Errorf("%v with a longer interval, and %v without", slower, usual)
	}
	if unsampled := perSecond("--no-monitor"); unsampled[live] != usual[live] || unsampled[who] >= usual[who] {
		t.Errorf("%v without MONITOR, and %v with it", unsampled, usual)
	}
	if e := s.Run("doctor", "--watch", "0"); !strings.Contains(e.Out, fmt.Sprint(usual[who], " commands/s")) {
		t.Errorf("the text lacks the estimate %d:\n%s", usual[who], e.Out)
	}
}
