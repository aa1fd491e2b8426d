package demo

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"dlock/lockcore/typed"
)

// Names of faults that are made up as they go, for [Config].
const (
	// FaultsNone are none, not even a scenario's own weather.
	FaultsNone = "none"
	// FaultsRandom are faults that every mode which promises anything must
	// get over: nodes that die and come back with their data, hang, are cut
	// off or slow, never more than a minority at once.
	FaultsRandom = "random"
	// FaultsRough are those and all others: stopped and crashed workers,
	// clocks that jump, nodes that forget, failovers.
	FaultsRough = "rough"
)

// MaxScript is the longest script that is read, in bytes.
const MaxScript = 64 << 10

// Act is one line of a script.
type Act struct {
	At     time.Duration // from the start of a mode
	Fault  string
	Target string
	By     time.Duration
}

// String writes the act as a line of a script.
func (a Act) String() string {
	s := a.At.String() + " " + a.Fault
	if a.Target != "" {
		s += " " + a.Target
	}
	if a.By != 0 {
		s += " " + a.By.String()
	}
	return s
}

// Script is a list of faults with their times, in order.
type Script []Act

// ParseScript reads a script: one fault a line, or several with ';' between
// them, each with the time from the start, its name from [Faults], its target
// where it has one, and a duration where it takes one:
//
//	# two nodes die, one comes back
//	2s  kill n2
//	3s  kill n4
//	8s  restart n2
//	10s pause holder 9s
//
// With a worker as their target, pause and resume are read as stop and wake.
// What follows a '#' is a comment. Lines may be in any order. The error names
// the line, and repeats only words of our own.
func ParseScript(text string) (Script, error) {
	if len(text) > MaxScript {
		return nil, fmt.Errorf("the script is longer than %d bytes", MaxScript)
	}
	var script Script
	number := 0
	for line := range strings.Lines(text) {
		number++
		line, _, _ = strings.Cut(line, "#")
		for part := range strings.SplitSeq(line, ";") {
			words := strings.Fields(part)
			if len(words) == 0 {
				continue
			}
			act, err := parseAct(words)
			if err != nil {
				return nil, fmt.Errorf("line %d of the script: %w", number, err)
			}
			script = append(script, act)
		}
	}
	slices.SortStableFunc(script, func(a, b Act) int { return cmp.Compare(a.At, b.At) })
	return script, nil
}

func namesWorker(target string) bool { return target == Holder || strings.HasPrefix(target, "worker-") }

func parseAct(words []string) (a Act, err error) {
	if a.At, words, err = typed.LeadingDuration(words); err != nil || a.At < 0 {
		return a, errors.New("expected a time offset such as 5s, followed by space-separated fields")
	}
	if len(words) == 0 {
		return a, errors.New("expected a fault after the time")
	}
	typedName := strings.ToLower(words[0])
	f, ok := FindFault(typedName)
	if !ok {
		return a, errUnknownFault()
	}
	rest := words[1:]
	if len(rest) > 0 && namesWorker(strings.ToLower(rest[0])) {
		f = f.forWorker()
	}
	a.Fault = f.Name
	if f.Target != OnNothing {
		if len(rest) == 0 {
			return a, fmt.Errorf("%s needs a %s", typedName, f.Target)
		}
		a.Target, rest = rest[0], rest[1:]
		if f.Target != OnResource { // in the name of a lock, case counts
			a.Target = strings.ToLower(a.Target)
		}
	}
	if f.Takes && len(rest) > 0 {
		if a.By, rest, err = typed.LeadingDuration(rest); err != nil || a.By == 0 {
			return a, fmt.Errorf("%s takes a duration, such as 10s", typedName)
		}
		if a.By < 0 && f.Name != "clock" {
			return a, fmt.Errorf("%s needs a duration greater than 0", typedName)
		}
	}
	if len(rest) > 0 {
		return a, fmt.Errorf("too many arguments for %s", typedName)
	}
	return a, nil
}
