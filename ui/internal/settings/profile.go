package settings

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"dlock/ui/internal/option"
	"dlock/ui/internal/text"
)

const maxConfigFile = 1 << 20

// configFile is a parsed config file. A profile is validated only when it is used, so that an error
// in one does not block the others.
type configFile struct {
	name   string
	shared bool // others can read it
	open   bool // world-writable
	root   map[string]any
	lines  map[string]int // by the path of a key, see pathOf
	// misplaced are not in root.
	misplaced []misplacedKey
}

// entry is one key of a profile with its value as texts: one text, or several for a
// list.
type entry struct {
	key    string
	values []string
	claims []claim // of a table, in place of values
	from   Origin
}

func (f *configFile) at(line int) string {
	if line == 0 {
		return f.name
	}
	return f.name + ":" + strconv.Itoa(line)
}

// path completes the name of a file: from the config file's folder, with the
// home directory in place of ~.
func (s *Settings) path(name string) string {
	if rest, ok := strings.CutPrefix(filepath.ToSlash(name), "~/"); ok {
		if home := s.env.First("HOME", "USERPROFILE"); home != "" {
			return filepath.Join(home, rest)
		}
	}
	startsAtRoot := strings.HasPrefix(filepath.ToSlash(name), "/") // not absolute on Windows, for want of a drive
	if filepath.IsAbs(name) || startsAtRoot {
		return name
	}
	return filepath.Join(filepath.Dir(s.file.name), name)
}

// chooseProfile reads the config file and takes the profile out of it that is
// named, or the file's default.
func (s *Settings) chooseProfile() (err error) {
	from, name := s.given("profile", "DLOCK_PROFILE")
	s.file, err = s.readConfig()
	switch {
	case err != nil, s.file == nil && from.Kind == FromDefault:
		return err
	case s.file == nil:
		return fmt.Errorf("%s selects a profile but there is no config file; see dlock config --example", from)
	}
	if err := s.file.check(); err != nil {
		return err
	}

	if from.Kind == FromDefault {
		name, _ = s.file.root[keyDefaultProfile].(string)
		if name == "" {
			return nil
		}
		from = Origin{FromProfile, s.file.at(s.file.lines[keyDefaultProfile])}
	}

	s.profiles = s.file.listed(name)
	name = s.profiles[0]
	s.profile = name
	s.origins["profile"] = from
	s.chosen, err = s.file.profile(name, from.where)
	return err
}

// Profiles names the profiles of the config file, none if that cannot be read.
func (s *Settings) Profiles() []string {
	if file, _ := s.readConfig(); file != nil {
		return file.names()
	}
	return nil
}

// readConfig returns nil if there is no file at the usual place or none is
// wanted.
func (s *Settings) readConfig() (*configFile, error) {
	by, name := s.given("config", "DLOCK_CONFIG")
	usual := by.Kind == FromDefault
	if name == "none" {
		return nil, nil
	}
	if usual {
		dir := s.env.configDir()
		if dir == "" {
			return nil, nil
		}
		name = filepath.Join(dir, "dlock", "config.toml")
	}

	data, info, err := ReadLines(name, maxConfigFile)
	switch {
	case usual && errors.Is(err, os.ErrNotExist):
		return nil, nil
	case usual && err != nil:
		return nil, fmt.Errorf("the config file %s cannot be read: %s; to run without one, set DLOCK_CONFIG=none",
			name, OSReason(err))
	case err != nil:
		return nil, fmt.Errorf("the file named by %s cannot be read: %s", by, OSReason(err))
	}

	file := &configFile{name: name, shared: runtime.GOOS != "windows" && info.Mode().Perm()&0o077 != 0}
	file.open = file.shared && info.Mode().Perm()&0o002 != 0
	line := 0
	if file.root, file.lines, line, err = parseTOML(data); err != nil {
		return nil, fmt.Errorf("%s: %s", file.at(line), err)
	}
	file.takeMisplaced(nil, file.root)
	return file, nil
}

// The keys at the top of the file.
const (
	keyDefaultProfile = "default_profile"
	keyProfile        = "profile"
)

// check rejects settings that do not belong in the file.
func (f *configFile) check() error {
	for _, key := range f.inOrder(nil, f.root) {
		at := f.at(f.lines[pathOf(key)])
		value := f.root[key]
		switch key {
		case keyDefaultProfile:
			if _, ok := value.(string); !ok {
				return fmt.Errorf("%s: %s %s", at, key, textValue.takes())
			}
		case keyProfile:
			if _, ok := value.(map[string]any); !ok {
				return fmt.Errorf("%s: each profile must be a table, written [profile.NAME]", at)
			}
		default:
			return fmt.Errorf("%s: %s; a profile begins with [profile.NAME], and the only key above the profiles is %s",
				at, unknownTopKey(key, value), keyDefaultProfile)
		}
	}
	return nil
}

// unknownTopKey names a heading or a misspelt key. Any other key may be what should have been a value, such as a password.
func unknownTopKey(key string, value any) string {
	_, isTable := value.(map[string]any)
	_, isArray := value.([]any)
	isMisspelt := option.Nearest(key, []string{keyProfile, keyDefaultProfile}) != ""
	if isTable || isArray || isMisspelt {
		return "unknown key " + string(text.Argument(key))
	}
	return "unknown key"
}

// inOrder lists a table's keys in the order of their lines, so that errors are reported in file order.
func (f *configFile) inOrder(under []string, table map[string]any) []string {
	line := func(key string) int { return f.lines[pathOf(append(slices.Clone(under), key)...)] }
	return slices.SortedFunc(maps.Keys(table), func(a, b string) int {
		return cmp.Or(line(a)-line(b), strings.Compare(a, b))
	})
}

func (f *configFile) names() []string {
	all, _ := f.root[keyProfile].(map[string]any)
	return f.inOrder([]string{keyProfile}, all)
}

// profile takes a profile out of the file. by says who asks for it.
func (f *configFile) profile(name, by string) (map[string]entry, error) {
	all, _ := f.root[keyProfile].(map[string]any)
	value, ok := all[name]
	if !ok {
		if len(all) == 0 {
			return nil, fmt.Errorf("%s: %s has no profile; see dlock config --example", by, f.name)
		}
		return nil, fmt.Errorf("%s: no such profile in %s; available: %s", by, f.name, strings.Join(f.names(), ", "))
	}
	table, ok := value.(map[string]any)
	if !ok {
		return nil, fmt.Errorf("%s: a profile must be a table, written [profile.NAME]",
			f.at(f.lines[pathOf(keyProfile, name)]))
	}

	p := make(map[string]entry)
	for _, key := range f.inOrder([]string{keyProfile, name}, table) {
		line := f.lines[pathOf(keyProfile, name, key)]
		one, known := profileSetting(key)
		if !known {
			return nil, fmt.Errorf("%s: %s", f.at(line), unknownKey(key))
		}
		if one.kind == tableValue {
			claims, err := f.claimsOf(name, key, table[key])
			if err != nil {
				return nil, err
			}
			p[key] = entry{key: key, claims: claims, from: Origin{FromProfile, f.at(line)}}
			continue
		}
		values, ok := textsOf(one.kind, table[key])
		if !ok {
			return nil, fmt.Errorf("%s: %s %s", f.at(line), key, one.takes())
		}
		p[key] = entry{key: key, values: values, from: Origin{FromProfile, f.at(line)}}
	}
	return p, nil
}

// unknownKey says what is wrong with a key without repeating it, since it may be
// what should have been its value.
func unknownKey(key string) string {
	if key == "password" || key == "sentinel_password" {
		return key + " is not allowed in this file; use " + key + "_file or " + key + "_env"
	}
	keys := profileKeys()
	if near := option.Nearest(key, keys); near != "" {
		return "unknown profile key; did you mean " + near + "?"
	}
	return "unknown profile key; valid keys: " + strings.Join(keys, ", ")
}

// textsOf turns a value into texts, or reports false if it is of another kind. An
// empty text or list is refused, since it would not set anything.
func textsOf(kind valueKind, value any) ([]string, bool) {
	switch v := value.(type) {
	case string:
		return []string{v}, (kind == textValue || kind == unitValue) && v != ""
	case bool:
		return []string{strconv.FormatBool(v)}, kind == boolValue
	case int64:
		return []string{strconv.FormatInt(v, 10)}, kind == numberValue
	case []any:
		var list []string
		for _, item := range v {
			text, ok := item.(string)
			if !ok || text == "" {
				return nil, false
			}
			list = append(list, text)
		}
		return list, kind == listValue && len(list) > 0
	}
	return nil, false
}
