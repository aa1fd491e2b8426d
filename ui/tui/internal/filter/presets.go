package filter

import (
	"slices"
	"strings"
)

// WithoutPresets is a filter's text without some presets, and the index of the last
// of these that the text had, else -1.
func WithoutPresets(source string, names ...string) (left string, found int) {
	found = -1
	var kept []string
	for _, t := range readTerms(source, Fields) {
		if i := slices.Index(names, t.Value); i >= 0 && t.Field == "is" && !t.Not {
			found = i
		} else {
			kept = append(kept, t.Typed)
		}
	}
	return strings.Join(kept, " "), found
}

// WithPreset adds a preset to a filter's text: at the end, unless an open quote would take it in.
func WithPreset(source, name string) string {
	s := strings.TrimSpace(source + " is:" + name)
	_, found := WithoutPresets(s, name)
	if found < 0 {
		return "is:" + name + " " + source
	}
	return s
}

// NextPreset turns a filter's text to the next preset, and after the last one
// to none. Other words stay.
func NextPreset(source string) string {
	left, at := WithoutPresets(source, Presets...)
	if at+1 == len(Presets) {
		return left
	}
	return WithPreset(left, Presets[at+1])
}
