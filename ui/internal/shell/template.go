// Package shell runs the commands that the user has configured. Values from servers cannot become options or
// shell code in them, each command has a time limit, and none of its processes outlives dlock.
package shell

import (
	"fmt"
	"regexp"
	"strings"
	"sync"
)

// Template is a command line with places such as %h. %% is a percent sign.
type Template struct{ line string }

var place = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`(?s)%.?`) })

// Parse reads a command line whose places are among letters, as "hp" for %h and %p.
func Parse(line, letters string) (Template, error) {
	for _, p := range place().FindAllString(line, -1) {
		if len(p) != 2 || !strings.Contains(letters+"%", p[1:]) {
			known := "%" + strings.Join(strings.Split(letters, ""), ", %")
			return Template{}, fmt.Errorf("the command has a %% placeholder other than %s; write %%%% for a percent sign", known)
		}
	}
	return Template{line}, nil
}

// plain matches a word that means itself to every shell, in quotes or not, and that no
// program takes for an option or a path.
var plain = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^[A-Za-z0-9_:][A-Za-z0-9_:.@-]{0,254}$`)
})

// Expand fills the places in. A word that is not plain is refused. Quoting would not do:
// ssh hands its arguments to a second shell.
func (t Template) Expand(words map[byte]string) (string, error) {
	var err error
	line := place().ReplaceAllStringFunc(t.line, func(p string) string {
		word := words[p[1]]
		switch {
		case p == "%%":
			return "%"
		case word == "":
			err = fmt.Errorf("the command was not run, since the value for %s is unknown", p)
		case !plain().MatchString(word):
			err = fmt.Errorf("the command was not run, since the value for %s could be interpreted as an option or as shell code", p)
		}
		return word
	})
	if err != nil {
		return "", err
	}
	return line, nil
}
