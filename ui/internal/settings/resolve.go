package settings

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"dlock/lockcore/typed"
	"dlock/ui/internal/option"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// Resolve fills what no flag has set from the environment and the profile.
// With ownNodes the command starts nodes of its own, and only how output looks
// is taken from a profile.
func (s *Settings) Resolve(ownNodes bool) error {
	s.ownNodes = ownNodes
	if err := s.chooseProfile(); err != nil {
		return err
	}
	if err := s.resolveNodes(); err != nil {
		return err
	}
	if err := s.checkMisplaced(); err != nil {
		return err
	}
	for _, one := range catalogue {
		if one.flag == "node" {
			continue
		}
		if err := s.resolveOne(one); err != nil {
			return err
		}
	}
	s.ReadOnly = s.ReadOnly || s.conflict() != ""
	if err := s.resolveGlobs(); err != nil {
		return err
	}
	if ownNodes {
		return nil
	}

	s.StateDir = s.env.stateDir()
	for _, resolve := range []func() error{
		s.resolveAgainstURLs, s.resolvePrefix, s.ResolveStatements, s.resolveExporter,
		s.resolveTag, s.resolveHolder, s.resolveVia, s.resolvePasswords,
	} {
		if err := resolve(); err != nil {
			return err
		}
	}
	return nil
}

// resolveGlobs takes from the profile which keys are locks and which are data, and
// checks all globs.
func (s *Settings) resolveGlobs() error {
	if e, ok := s.entry(keyLocks, looking); ok {
		s.Look.Locks = e.values
		s.origins[keyLocks] = e.from
	}
	if e, ok := s.entry(keyData, looking); ok {
		s.Look.Data = e.values
		s.origins[keyData] = e.from
	}

	s.TypedMatch = s.Look.Match
	s.Look.Match = typed.Globs(s.Look.Match)
	s.Look.Locks = typed.Globs(s.Look.Locks)
	s.Look.Data = typed.Globs(s.Look.Data)
	s.Mute = typed.Globs(s.Mute)
	s.Look.Muted = s.Mute
	return cmp.Or(
		s.checkGlobs("match", s.Look.Match),
		s.checkGlobs("mute", s.Mute),
		s.checkGlobs(keyLocks, s.Look.Locks),
		s.checkGlobs(keyData, s.Look.Data),
	)
}

func (s *Settings) checkGlobs(name string, globs []string) error {
	for _, glob := range globs {
		if glob == "" {
			return fmt.Errorf("%s: a glob is empty", s.origins[name])
		}
		if text.HasCredentials(glob) {
			return fmt.Errorf("%s: expected a glob but got a URL; pass URLs with --node", s.origins[name])
		}
	}
	return nil
}

// entry is what the profile says under a key, if that counts. An entry that is meant
// for other nodes is remembered as unused.
func (s *Settings) entry(key string, r scope) (entry, bool) {
	e, ok := s.chosen[key]
	switch {
	case !ok, s.ownNodes && r != showing:
		return e, false
	case r == reaching && s.foreignNodes():
		s.unused = append(s.unused, e)
		return e, false
	}
	return e, true
}

// foreignNodes reports that the profile has nodes of its own and others are in
// force. To name both on one command line says that the profile is meant for
// them.
func (s *Settings) foreignNodes() bool {
	nodes := s.origins["node"]
	_, has := s.chosen["nodes"]
	both := nodes.Kind == FromFlag && s.origins["profile"].Kind == FromFlag
	return has && nodes.Kind != FromProfile && !both
}

func (s *Settings) resolveOne(one setting) error {
	from, value := s.given(one.flag, one.variable)
	name := from.where
	list := strings.Fields(value)
	switch from.Kind {
	case FromFlag:
		return nil
	case FromDefault:
		e, ok := s.entry(one.key, one.reach)
		if !ok {
			return nil
		}
		s.origins[one.flag] = e.from
		if one.kind == tableValue { // ResolveStatements reads it
			return nil
		}
		name = e.from.where + ": " + e.key
		value = e.values[0]
		list = e.values
		if one.file && value != "none" {
			value = s.path(value)
		}
	}

	flag := s.flags.Lookup(one.flag)
	if several, ok := flag.Value.(pflag.SliceValue); ok {
		return several.Replace(list)
	}
	if err := flag.Value.Set(value); err != nil {
		return errors.New(option.WrongValue(name, flag, err))
	}
	return nil
}

func (s *Settings) resolveNodes() error {
	own, has := s.chosen["nodes"]
	has = has && !s.ownNodes
	from := s.From("node")
	switch {
	case len(s.Nodes) > 0:
		from = Origin{FromFlag, "--node"}
	case len(strings.Fields(s.env["DLOCK_NODES"])) > 0:
		s.Nodes = []string{s.env["DLOCK_NODES"]}
		from = Origin{FromEnv, "DLOCK_NODES"}
	case s.env["REDIS_URL"] != "":
		s.Nodes = []string{s.env["REDIS_URL"]}
		from = Origin{FromEnv, "REDIS_URL"}
	case has:
		s.Nodes = own.values
		from = own.from
		// An error, since a warning is easily overlooked.
		if s.file.shared && slices.ContainsFunc(splitAll(own.values), hasPassword) {
			return fmt.Errorf("%s: a URL contains a password and other users can read the file; restrict it with chmod 600, or use %s",
				from, keyPasswordFile)
		}
	default:
		s.Nodes = []string{DefaultURL}
	}

	s.Nodes = splitAll(s.Nodes)
	s.origins["node"] = from
	if has && from.Kind == FromEnv && s.origins["profile"].Kind == FromFlag {
		// The variable would win, and a user who has just typed --profile would inspect the wrong nodes.
		return fmt.Errorf("the nodes of --profile (%s) conflict with %s; unset %s, or use --node",
			own.from, from.where, from.where)
	}
	return nil
}

// resolveTag settles how the environment is called on screen: the profile's
// name, if its nodes are in force and it says nothing else.
func (s *Settings) resolveTag() error {
	for _, one := range []struct {
		key string
		to  *string
	}{{keyTag, &s.Tag}, {keyTagColor, &s.TagColor}} {
		if e, ok := s.entry(one.key, reaching); ok {
			*one.to = e.values[0]
			s.origins[one.key] = e.from
		}
	}
	if s.Tag == "" && s.origins["node"].Kind == FromProfile {
		s.Tag = s.profile
	}
	if s.TagColor != "" && !slices.Contains(tagColors, s.TagColor) {
		return fmt.Errorf("%s: %s must be %s", s.origins[keyTagColor].where, keyTagColor, words.Either(tagColors))
	}
	return nil
}
