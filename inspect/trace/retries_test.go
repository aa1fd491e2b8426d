package trace

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestRetriesInAnotherDatabase(t *testing.T) {
	attempts := func(key string, n int) []string {
		return slices.Repeat([]string{"set " + key + " Hn3vP8sKd1YfG6uA ex 60 nx"}, n)
	}
	var otherKeys []string
	for n := range 2 * maxRetryCounts {
		otherKeys = append(otherKeys, attempts(fmt.Sprint("order:", n), 1)...)
	}
	for name, c := range map[string]struct {
		commands []string
		want     []int
	}{
		"three attempts":  {attempts("invoices", 3), []int{1}},
		"two attempts":    {attempts("invoices", 2), nil},
		"read":            {append(attempts("invoices", 3), "get invoices", "pttl invoices"), []int{1}},
		"released":        {append(attempts("invoices", 3), "del invoices"), nil},
		"renewed":         {append(attempts("invoices", 3), "expire invoices 60"), nil},
		"meant to fail":   {attempts("dedup:7", 3), nil},
		"each key once":   {otherKeys, nil},
		"among many keys": {slices.Concat(attempts("invoices", 2), otherKeys, attempts("invoices", 1)), []int{1}},
	} {
		var capture strings.Builder
		for n, command := range c.commands {
			quoted := `"` + strings.ReplaceAll(command, " ", `" "`) + `"`
			fmt.Fprintf(&capture, "1700000000.%06d [1 10.0.0.1:5000] %s\n", n, quoted)
		}
		r := New(Config{
			Follow:       func(db int, _ string) bool { return db == 0 },
			CountRetries: func(db int, _ string) bool { return db != 0 },
		})
		if _, err := r.ReadCapture(strings.NewReader(capture.String())); err != nil {
			t.Fatal(err)
		}
		if got := r.RetriedDatabases(); !slices.Equal(got, c.want) || len(r.table.retries) > maxRetryCounts {
			t.Errorf("%s: databases %v, with %d keys in memory", name, got, len(r.table.retries))
		}
	}
}
