package cli

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
)

func TestDoctorEstimatesTheCostOfWatching(t *testing.T) {
	t.Parallel()
	s := newSite(t, lab.Process, 1)
	const live, export, who, exportAll = 0, 1, 2, 3
	perSecond := func(args ...string) (costs [4]int) {
		e := s.run(append([]string{"doctor", "--watch", "0", "-o", "json"}, args...)...)
		wantJSON(t, "doctor", e.out)
		var d struct {
			Costs []struct {
				PerSecond int `json:"commands_per_second"`
			}
		}
		if err := json.Unmarshal([]byte(e.out), &d); err != nil || len(d.Costs) < exportAll {
			t.Fatalf("%v in %s", err, e.out)
		}
		for n, c := range d.Costs {
			costs[n] = c.PerSecond
		}
		return costs
	}
	idle := perSecond()
	for n := range 20 {
		s.do([]int{1}, "SET", fmt.Sprint("billing:", n, ":lock"), labtest.Token(n), "EX", 3600)
	}
	usual := perSecond()
	if usual[export] != idle[export] || usual[live] <= idle[live] || usual[who] <= idle[who] {
		t.Errorf("%v without locks, and %v with locks that only export does not find", idle, usual)
	}
	if idle[exportAll] != 0 || usual[exportAll] <= usual[export] {
		t.Errorf("%v without locks, and %v with locks that need export --all", idle, usual)
	}
	if slower := perSecond("--interval", "5s"); slower[live] >= usual[live] || slower[who] >= usual[who] {
		t.Errorf("%v with a longer interval, and %v without", slower, usual)
	}
	if unsampled := perSecond("--no-monitor"); unsampled[live] != usual[live] || unsampled[who] >= usual[who] {
		t.Errorf("%v without MONITOR, and %v with it", unsampled, usual)
	}
	if e := s.run("doctor", "--watch", "0"); !strings.Contains(e.out, fmt.Sprint(usual[who], " commands/s")) {
		t.Errorf("the text lacks the estimate %d:\n%s", usual[who], e.out)
	}
}
