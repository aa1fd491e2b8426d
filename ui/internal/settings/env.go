package settings

import (
	"cmp"
	"maps"
	"runtime"
	"slices"
	"strings"
)

// Environment is the environment the program was started with.
//
// Windows ignores the case of names, so there each variable is also stored in upper case, and that entry counts.
// Commands get the original spelling, since programs from Unix depend on it.
type Environment map[string]string

// lookupName is the name of the entry that counts for a variable.
func lookupName(name string) string {
	if runtime.GOOS == "windows" {
		return strings.ToUpper(name)
	}
	return name
}

// NewEnvironment reads entries of the form NAME=value.
func NewEnvironment(entries []string) Environment {
	e := make(Environment, len(entries))
	for _, entry := range entries {
		// The first byte is skipped because Windows keeps entries such as
		// "=C:=C:\dir" whose name begins with an equals sign.
		if i := strings.IndexByte(entry[min(1, len(entry)):], '='); i >= 0 {
			e[entry[:i+1]] = entry[i+2:]
			e[lookupName(entry[:i+1])] = entry[i+2:]
		}
	}
	return e
}

// Entries is the environment as a process is given it.
func (e Environment) Entries() []string {
	spelled := maps.Clone(e)
	for name := range e {
		value, found := e[lookupName(name)]
		if found && lookupName(name) != name {
			spelled[name] = value
			delete(spelled, lookupName(name))
		}
	}
	list := make([]string, 0, len(e))
	for name, value := range spelled {
		list = append(list, name+"="+value)
	}
	slices.Sort(list)
	return list
}

// First is the value of the first of the variables that is set and not empty.
func (e Environment) First(names ...string) (value string) {
	for _, n := range names {
		value = cmp.Or(value, e[lookupName(n)])
	}
	return value
}

// stateDir is where programs keep what should survive a restart, "" when the
// environment does not tell.
func (e Environment) stateDir() string {
	return e.userDir("XDG_STATE_HOME", "LOCALAPPDATA", "/.local/state")
}

// configDir is the user's configuration directory, "" if the environment names none.
func (e Environment) configDir() string { return e.userDir("XDG_CONFIG_HOME", "APPDATA", "/.config") }

// userDir is the folder that the variable xdg names, or else that of a variable
// on Windows and one below the home directory elsewhere.
func (e Environment) userDir(xdg, windows, belowHome string) string {
	if v := e[xdg]; v != "" {
		return v
	}
	if runtime.GOOS == "windows" {
		return e[windows]
	}
	if v := e["HOME"]; v != "" {
		return v + belowHome
	}
	return ""
}

// PlainCharset reports that the locale asks for ASCII in so many words. An
// unset locale does not: containers rarely set one and their terminals speak
// UTF-8 all the same.
func (e Environment) PlainCharset() bool {
	v := e.First("LC_ALL", "LC_CTYPE", "LANG")
	return v == "C" || v == "POSIX"
}
