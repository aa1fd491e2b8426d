package settings

import (
	"cmp"
	"slices"
)

// Origin says where a value came from.
type Origin struct {
	Kind  Source
	where string // the flag, the variable, or file:line
}

// Source is a kind of origin.
type Source string

// The sources.
const (
	FromFlag    Source = "flag"
	FromEnv     Source = "env"
	FromProfile Source = "profile"
	FromPrompt  Source = "prompt"
	FromDefault Source = "default"
)

// rank orders the sources of a setting: the higher one wins.
func (o Origin) rank() int { return slices.Index([]Source{FromProfile, FromEnv, FromFlag}, o.Kind) }

// String names the flag, the variable or the line.
func (o Origin) String() string { return cmp.Or(o.where, "the default") }

// From says where the setting of a flag's name came from.
func (s *Settings) From(name string) Origin {
	return cmp.Or(s.origins[name], Origin{Kind: FromDefault})
}

// given is the value of a flag, or else of its variable, and notes which it was.
func (s *Settings) given(flag, variable string) (from Origin, value string) {
	switch {
	case s.flags.Changed(flag):
		s.origins[flag] = Origin{FromFlag, "--" + flag}
		value = s.flags.Lookup(flag).Value.String()
	case s.env[variable] != "":
		s.origins[flag] = Origin{FromEnv, variable}
		value = s.env[variable]
	}
	return s.From(flag), value
}
