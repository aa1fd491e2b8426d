package settings

import (
	"fmt"
	"maps"
	"slices"

	"dlock/ui/internal/document"
	"dlock/ui/internal/text"
)

// TOML gives each key to the last heading above it, so a line that is appended to a file can land in a table that is
// never read. This file finds such keys, and decides whether a run can do without them.

// misplacedKey is a known key under a heading where it has no effect.
type misplacedKey struct {
	key   string
	value any
	line  int
	// under is the path of the table that has the key.
	under []string
}

// profile is the name of the profile that the key stands in, "" for none.
func (m misplacedKey) profile() string {
	if len(m.under) < 2 {
		return ""
	}
	return m.under[1]
}

// advice says where the key is and where it belongs. It does not repeat the value, which may have a password.
func (m misplacedKey) advice() string {
	switch {
	case m.key == keyDefaultProfile:
		return "it is below a heading; move it to the top of the file"
	case m.profile() != "":
		return "it is a setting of the profile; move it above the heading of " + m.under[2]
	case isStatementTable(m.key):
		return "it belongs to a profile; write its heading as [profile.NAME." + m.key + "]"
	}
	return "it is a setting of a profile; move it below a heading [profile.NAME]"
}

func isStatementTable(key string) bool { return key == keyMaxHold || key == keyLeaders }

// takeMisplaced removes the misplaced keys from the table at the path under, and from the tables in it.
func (f *configFile) takeMisplaced(under []string, table map[string]any) {
	for _, key := range f.inOrder(under, table) {
		path := append(slices.Clone(under), key)
		inner, isTable := table[key].(map[string]any)
		switch {
		case isMisplaced(under, key, table[key]):
			f.misplaced = append(f.misplaced, misplacedKey{key, table[key], f.lines[pathOf(path...)], under})
			delete(table, key)
			f.takeMisplaced(path, inner) // a run that needs none of that table may need a line below it
		case isTable && path[0] == keyProfile:
			f.takeMisplaced(path, inner)
		}
	}
}

func isMisplaced(under []string, key string, value any) bool {
	inner, isTable := value.(map[string]any)
	if key == keyDefaultProfile {
		return len(under) > 0 && !isTable
	}
	if !isProfileKey(key) {
		return false
	}
	switch len(under) {
	case 0:
		return true
	case 1:
		// A profile may be named like a setting, but then it has settings and not globs.
		hasGlobs := len(inner) > 0 && !slices.ContainsFunc(slices.Collect(maps.Keys(inner)), isProfileKey)
		return !isTable || isStatementTable(key) && hasGlobs
	case 3:
		return isStatementTable(under[2])
	}
	return false
}

// checkMisplaced rejects the first misplaced key that would change this run. A job whose options
// already say everything must not stop for a line that it does not need.
func (s *Settings) checkMisplaced() error {
	if s.file == nil {
		return nil
	}
	for _, m := range s.file.misplaced {
		if s.wouldChangeRun(m) {
			return fmt.Errorf("%s: %s has no effect there: %s", s.file.at(m.line), m.key, m.advice())
		}
	}
	return nil
}

func (s *Settings) wouldChangeRun(m misplacedKey) bool {
	switch {
	case m.key == keyDefaultProfile:
		return s.wouldChangeAsDefault(fmt.Sprint(m.value))
	case m.profile() != "" && m.profile() != s.profile:
		return false
	case m.key == keyNodes:
		return !s.ownNodes // even beside --node, they keep the profile's credentials from that node
	}
	return s.wouldApply(m.key, s.foreignNodes())
}

// wouldChangeAsDefault reports whether this run would differ if the named profile were the file's default.
func (s *Settings) wouldChangeAsDefault(name string) bool {
	isChosenByUser := s.From("profile").Kind == FromFlag || s.From("profile").Kind == FromEnv
	if isChosenByUser || name == "" || name == s.profile {
		return false
	}
	all, _ := s.file.root[keyProfile].(map[string]any)
	if s.profile != "" && s.wouldAnyApply(all[s.profile]) {
		return true
	}
	if all[name] == nil { // a misspelt name or a list of profiles, which stands for nodes at least
		return s.wouldAnyApply(map[string]any{keyNodes: nil})
	}
	return s.wouldAnyApply(all[name])
}

// wouldAnyApply reports whether any setting of a default profile would apply to this run.
func (s *Settings) wouldAnyApply(profile any) bool {
	table, _ := profile.(map[string]any)
	_, hasNodes := table[keyNodes]
	// REDIS_URL does not count, since a profile's nodes beside it would disable writes.
	areNodesGiven := s.From("node").Kind == FromFlag || s.From("node").where == "DLOCK_NODES"
	for key := range table {
		if s.wouldApply(key, hasNodes && areNodesGiven) {
			return true
		}
	}
	return false
}

// wouldApply reports whether this run would use a key of its profile.
func (s *Settings) wouldApply(key string, hasForeignNodes bool) bool {
	one, isKnown := profileSetting(key)
	isOverridden := s.flags.Changed(one.flag) || s.env[one.variable] != ""
	switch {
	case !isKnown, isOverridden:
		return false
	case s.ownNodes:
		return one.reach == showing
	case one.kind == tableValue && s.IgnoresStatements:
		return false
	}
	return one.reach != reaching || !hasForeignNodes
}

// Misplaced lists the keys of the config file that have no effect where they stand.
func (s *Settings) Misplaced() []Unused {
	if s.file == nil {
		return nil
	}
	var all []Unused
	for _, m := range s.file.misplaced {
		all = append(all, Unused{Key: m.key, Where: document.Prose(s.file.at(m.line)), Why: m.advice()})
	}
	return append(all, s.strayStatements()...)
}

// strayStatements lists the tables of the profiles that have nothing but statements, and are not selected. A typo
// in a heading such as [profile.prod.max_hold] makes such a profile.
func (s *Settings) strayStatements() (stray []Unused) {
	profiles, _ := s.file.root[keyProfile].(map[string]any)
	isSetting := func(key string) bool { return !isStatementTable(key) }
	for _, name := range s.file.names() {
		table, _ := profiles[name].(map[string]any)
		keys := s.file.inOrder([]string{keyProfile, name}, table)
		if slices.Contains(s.profiles, name) || slices.ContainsFunc(keys, isSetting) {
			continue
		}
		for _, key := range keys {
			stray = append(stray, Unused{
				Key:   key,
				Where: document.Prose(s.file.at(s.file.lines[pathOf(keyProfile, name, key)])),
				Why:   "the profile " + string(text.Argument(name)) + " has only statements; check its name in the heading",
			})
		}
	}
	return stray
}
