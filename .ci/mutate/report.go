package main

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
)

// results are what go test -json has reported. The package itself is the test with the name "".
type results struct {
	testsOf map[string][]string // by mutation
	passed  map[string]bool
	output  map[string]string // of the tests that have not passed
}

func readResults(events io.Reader) (*results, error) {
	r := &results{testsOf: make(map[string][]string), passed: make(map[string]bool), output: make(map[string]string)}
	for decoder := json.NewDecoder(events); decoder.More(); {
		var e struct{ Action, Test, Output, Key, Value string }
		if err := decoder.Decode(&e); err != nil {
			return nil, err
		}
		switch {
		case e.Action == "attr" && e.Key == "mutation":
			r.testsOf[e.Value] = append(r.testsOf[e.Value], e.Test)
		case e.Action == "pass":
			r.passed[e.Test] = true
			delete(r.output, e.Test)
		default:
			r.output[e.Test] += e.Output
		}
	}
	return r, nil
}

// report prints a line for each mutation. One is caught if some test has used it, and all such tests have passed.
func report(w io.Writer, events io.Reader, mutations []string) error {
	r, err := readResults(events)
	if err != nil {
		return err
	}
	for _, test := range slices.Sorted(maps.Keys(r.output)) {
		fmt.Fprint(w, r.output[test])
	}

	caught := 0
	for _, name := range mutations {
		tests := slices.Compact(slices.Sorted(slices.Values(r.testsOf[name])))
		verdict := "caught"
		switch {
		case len(tests) == 0:
			verdict = "NOT RUN"
		case slices.ContainsFunc(tests, func(test string) bool { return !r.passed[test] }):
			verdict = "FAILED"
		default:
			caught++
		}
		fmt.Fprintf(w, "%-8s %-24s %s\n", verdict, name, strings.Join(tests, ", "))
	}
	if caught < len(mutations) {
		return fmt.Errorf("only %d of %d mutations were caught", caught, len(mutations))
	}
	fmt.Fprintf(w, "all %d mutations were caught\n", caught)
	return nil
}
