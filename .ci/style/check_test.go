package main

import (
	"strings"
	"testing"
)

func TestCheck(t *testing.T) {
	for body, want := range map[string]int{
		"if err := f(); err != nil {}":                  0,
		"if n, err = f(); err != nil {}":                0,
		"if q.read = true; q.idle == nil {}":            1,
		"if a {} else if n++; n > 1 {}":                 1,
		"if f(); a {}":                                  1,
		"switch n += 2; {}":                             1,
		"_ = `" + strings.Repeat("é", 154) + "`":        0,
		"\t_ = `" + strings.Repeat("é", 151) + "`":      1,
		"_ = `\n" + strings.Repeat("help ", 40) + "\n`": 0,
	} {
		problems, err := check("a.go", "package a\nfunc f() {\n"+body+"\n}")
		if err != nil || len(problems) != want {
			t.Errorf("%s: got %v and %v, want %d problems", body, problems, err, want)
		}
	}
}
