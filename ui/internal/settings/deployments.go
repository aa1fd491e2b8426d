package settings

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/pflag"
)

// listed reads the names in a list of profiles such as "prod-eu,prod-us". There is
// at least one. A profile that has a comma in its name is no list.
func (f *configFile) listed(list string) (names []string) {
	if slices.Contains(f.names(), list) {
		return []string{list}
	}
	for name := range strings.SplitSeq(list, ",") {
		name = strings.TrimSpace(name)
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// Several names the profiles if more than one was chosen, else none. The settings
// themselves are those of the first; [Settings.ResolveAs] gives those of each.
func (s *Settings) Several() []string {
	if len(s.profiles) < 2 {
		return nil
	}
	return s.profiles
}

// Deployment is the profile's name, unless other nodes than the profile's are in force.
func (s *Settings) Deployment() string {
	if s.foreignNodes() {
		return ""
	}
	return s.profile
}

// ResolveAs fills empty settings as if one of the profiles of all had been chosen alone,
// with the same flags and environment.
func (s *Settings) ResolveAs(all *Settings, profile string, themes []string) (err error) {
	if from := all.From("node"); from.Kind == FromFlag || from.Kind == FromEnv {
		return fmt.Errorf("with several profiles, each uses its own nodes; remove %s", from)
	}
	s.Terminal = all.Terminal
	s.Register(pflag.NewFlagSet(profile, pflag.ContinueOnError), all.env, themes)
	s.flags.VisitAll(func(f *pflag.Flag) {
		given := all.flags.Lookup(f.Name)
		f.Changed = given.Changed
		if !f.Changed {
			return
		}
		if list, ok := given.Value.(pflag.SliceValue); ok {
			err = cmp.Or(err, f.Value.(pflag.SliceValue).Replace(list.GetSlice()))
		} else {
			err = cmp.Or(err, f.Value.Set(given.Value.String()))
		}
	})
	if err := cmp.Or(err, s.flags.Set("profile", profile), s.Resolve(false)); err != nil {
		return err
	}
	if s.From("node").Kind == FromDefault {
		return fmt.Errorf("profile %s has no nodes, which are required when using several profiles; add nodes to it in %s",
			profile, s.file.name)
	}
	return nil
}
