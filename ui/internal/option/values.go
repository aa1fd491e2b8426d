package option

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"dlock/lockcore/typed"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// checked is the value of a flag that checks what it is given. Its errors
// continue a sentence that begins with the flag's name. They must not repeat what
// was typed, which may be a password in the wrong place.
type checked struct {
	kind string // what help calls it
	show func() string
	set  func(string) error
	// complete offers values to the shell; nil if there are none to offer.
	complete cobra.CompletionFunc
}

func (c *checked) String() string     { return c.show() }
func (c *checked) Type() string       { return c.kind }
func (c *checked) Set(s string) error { return c.set(s) }

// Duration is a flag that takes a time with a unit. A bare number is refused:
// 500 means seconds to one person and milliseconds to the next.
func Duration(to *time.Duration, value, least time.Duration) pflag.Value {
	*to = value
	show := func() string {
		if *to == 0 {
			return ""
		}
		return string(text.Exact(*to))
	}
	return &checked{kind: "duration", show: show, set: func(s string) error {
		if repeatable(s) && s != "0" {
			return fmt.Errorf("%s needs a unit: %ss or %sms", s, s, s)
		}
		v, err := typed.Duration(s)
		if err != nil {
			return err
		}
		if v < least {
			return fmt.Errorf("must be at least %s", text.Exact(least))
		}
		*to = v
		return nil
	}}
}

// repeatable reports whether a value is a short number. Only that is repeated in
// an error; anything else may be a secret that slipped into the wrong place.
func repeatable(s string) bool {
	if s == "" || len(s) > 6 {
		return false
	}
	return strings.Trim(s, "0123456789.") == "" && strings.Trim(s, ".") == s
}

// Count is a flag that takes a whole number within bounds.
func Count(to *int, value, least, most int) pflag.Value {
	*to = value
	return &checked{kind: "number", show: func() string { return strconv.Itoa(*to) }, set: func(s string) error {
		v, err := strconv.Atoi(typed.Word(s))
		if err != nil || v < least || v > most {
			return fmt.Errorf("must be an integer from %d to %d", least, most)
		}
		*to = v
		return nil
	}}
}

// leastShare is the least share, in per cent.
const leastShare = 0.1

// Share is a flag that takes a share in per cent.
func Share(to *float64, value float64) pflag.Value {
	*to = value
	show := func() string { return strconv.FormatFloat(*to*100, 'g', 4, 64) + "%" }
	return &checked{kind: "percent", show: show, set: func(s string) error {
		number, marked := strings.CutSuffix(typed.Word(s), "%")
		v, err := strconv.ParseFloat(strings.TrimSpace(number), 64)
		isEnough := err == nil && v >= leastShare
		switch {
		case isEnough && !marked && repeatable(s):
			return fmt.Errorf("%s needs a %%, for example %s%%", s, s)
		case !isEnough || !marked || v > 100:
			return errors.New("must be a percentage from 0.1% to 100%, for example 2%")
		}
		*to = v / 100
		return nil
	}}
}

// Choice is a flag that takes one of a few words.
func Choice(to *string, value string, known ...string) pflag.Value {
	*to = value
	offer := cobra.FixedCompletions(known, cobra.ShellCompDirectiveNoFileComp)
	return &checked{kind: "name", complete: offer, show: func() string { return *to }, set: func(s string) error {
		s = strings.ToLower(typed.Word(s))
		if !slices.Contains(known, s) {
			return errors.New("must be " + string(words.Either(known)))
		}
		*to = s
		return nil
	}}
}

// Words is a flag that takes some of a few words, with commas between them or
// by being given again.
func Words(to *[]string, known []string) pflag.Value {
	show := func() string { return strings.Join(*to, ",") }
	return &checked{kind: "list", complete: completeList(known), show: show, set: func(s string) error {
		for word := range strings.SplitSeq(strings.TrimSuffix(typed.Word(s), ","), ",") {
			word = strings.ToLower(typed.Word(word))
			if !slices.Contains(known, word) {
				return errors.New("must be one or more of " + string(words.Either(known)) + ", separated by commas")
			}
			if !slices.Contains(*to, word) {
				*to = append(*to, word)
			}
		}
		return nil
	}}
}

// FileName is a flag that takes the name of a file. An empty one, as of a
// variable of a script that is not set, must not count as none.
func FileName(to *string) pflag.Value {
	return &checked{kind: "file", show: func() string { return *to }, set: func(name string) error {
		if name == "" {
			return errors.New("needs a file name")
		}
		*to = name
		return nil
	}}
}

// sizeUnits are the units in which a size is shown, the largest first.
var sizeUnits = []struct {
	name  string
	bytes int64
}{{"GB", 1e9}, {"MB", 1e6}, {"KB", 1e3}}

// Size is a flag that takes a number of bytes with a unit.
func Size(to *int64, value, least int64) pflag.Value {
	*to = value
	return &checked{kind: "size", show: func() string { return sizeText(*to) }, set: func(s string) error {
		v, err := typed.Size(s)
		if err != nil {
			return err
		}
		if v < least {
			return fmt.Errorf("must be at least %s", sizeText(least))
		}
		*to = v
		return nil
	}}
}

func sizeText(bytes int64) string {
	for _, u := range sizeUnits {
		if bytes >= u.bytes && bytes%u.bytes == 0 {
			return strconv.FormatInt(bytes/u.bytes, 10) + u.name
		}
	}
	return strconv.FormatInt(bytes, 10)
}
