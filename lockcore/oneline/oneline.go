// Package oneline formats errors without line breaks, so that each error is one log line.
// Its Go API is for dlock itself, and may change in any release.
package oneline

import "strings"

// Join is errors.Join, but for the text: it has "; " between the errors' texts where
// errors.Join has line breaks.
func Join(errs ...error) error {
	var all []error
	for _, err := range errs {
		if err != nil {
			all = append(all, err)
		}
	}
	if len(all) == 0 {
		return nil
	}
	return &joined{all}
}

// joined is used by its pointer, so that two errors may be compared with ==.
type joined struct{ errs []error }

func (j *joined) Error() string {
	parts := make([]string, len(j.errs))
	for i, err := range j.errs {
		parts[i] = Text(err.Error())
	}
	return strings.Join(parts, "; ")
}

func (j *joined) Unwrap() []error { return j.errs }

// Text returns a text of several lines as one line.
func Text(text string) string {
	if !strings.ContainsAny(text, "\r\n") {
		return text
	}
	lines := strings.FieldsFunc(text, func(r rune) bool { return r == '\r' || r == '\n' })
	return strings.Join(lines, " ")
}
