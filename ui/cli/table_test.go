package cli

import (
	"slices"
	"testing"
)

func TestColumnsWithTheSameDropGoTogether(t *testing.T) {
	wide := table{columns: []column{{title: "KEY"}, {title: "LIBRARY", drop: 1}, {title: "RENEWALS", drop: 1}}}
	if got := wide.fit(10); !slices.Equal(got, []int{3, 0, 0}) {
		t.Errorf("widths %v", got)
	}
}
