package lockcore

import (
	"crypto/sha1"
	"embed"
	"encoding/hex"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"

	"dlock/lockcore/internal/rig"
)

//go:embed script/*.lua
var scriptFiles embed.FS

var (
	acquireScript = lockScript([]string{"token", "least"}, 4,
		prelude{always: []string{"floor", "votes"}, many: []string{"quiet"}},
		"free", "common", "gap", "acquire")
	extendScript  = lockScript([]string{"token", "fence", "back"}, 2, prelude{}, "still", "common", "confirm", "extend")
	raiseScript   = lockScript([]string{"token", "fence"}, 1, prelude{}, "common", "raise")
	releaseScript = lockScript([]string{"token", "fence", "late", "gap"}, 1, prelude{many: []string{"allown"}},
		"own", "common", "gap", "release")
	restoreScript = lockScript([]string{"token", "fence", "left"}, 1, prelude{}, "common", "restore")
	discardScript = lockScript([]string{"token", "ends"}, 0, prelude{}, "common", "discard")
	attachScript  = lockScript([]string{"token", "fence", "back"}, 2, prelude{}, "common", "confirm", "attach", "extend")

	// These are for a token that is not known to hold the lock. They leave out the fast path, which
	// reads the whole stored value.
	warilyExtend  = lockScript([]string{"token", "fence", "back"}, 2, prelude{}, "common", "confirm", "extend")
	warilyRelease = lockScript([]string{"token", "fence", "late", "gap"}, 1, prelude{}, "common", "gap", "release")

	birthScript  = luaFile("birth")
	claimScript  = luaFile("claim")
	holdsScript  = luaFile("holds")
	longScript   = luaFile("long")
	settleScript = luaFile("settle")
)

// luaScript is a script that is assembled on first use: most programs need few of them.
type luaScript struct {
	assemble     func() string
	assembled    sync.Once
	source, hash string // set by load

	// Of a script on locks, see lockScript:
	own, terms int
	many       *luaScript // the same for many calls in one run
}

// body is the text of script files, one after the other, with the shared definitions that they use.
func body(files ...string) string {
	var text strings.Builder
	undefined := sharedDefinitions()
	for _, file := range files {
		source := readScript(file)
		isUsed := func(d sharedDefinition) bool { return d.isUsedIn(source) }
		for _, d := range undefined {
			if isUsed(d) {
				text.WriteString(d.source)
			}
		}
		undefined = slices.DeleteFunc(undefined, isUsed)
		text.WriteString(source)
	}
	return text.String()
}

func readScript(file string) string {
	source, err := scriptFiles.ReadFile("script/" + file + ".lua")
	if err != nil {
		panic(err) // a file that is embedded is there
	}
	return string(source)
}

func newScript(assemble func() string) *luaScript {
	s := &luaScript{assemble: assemble}
	rig.RegisterScript(func() (hash, source string) { return s.load().hash, s.source })
	return s
}

func luaFile(name string) *luaScript { return newScript(func() string { return body(name) }) }

func (s *luaScript) load() *luaScript {
	s.assembled.Do(func() {
		s.source = s.assemble()
		sum := sha1.Sum([]byte(s.source))
		s.hash = hex.EncodeToString(sum[:])
	})
	return s
}

// lockScript assembles a script on locks from files, see script/common.lua. The files of once are
// executed once per run, and those of each for every call. own names the arguments of one call,
// the token first. terms is how many of the sharedTerms the script needs.
//
// One run serves one call or many: what a server does around a script (finding
// it, reading the command, counting it) and what a client does around a command
// costs as much as the script itself. Calls stay apart: each has its own keys and
// arguments and its own answer, and an error ends only its own call.
func lockScript(own []string, terms int, once prelude, each ...string) *luaScript {
	const keys, sharedTerms = "LOCK, FENCE, QUEUE, WAIT", "LIFE, TTL, WINDOW, CHANNEL"
	params := strings.Join(own, ", ")
	s := newScript(func() string {
		return "local CLOCK, QUIET, SERVER\n" +
			"local KEYS, ARGV, redis, string = KEYS, ARGV, redis, string\n" +
			localsOf("KEYS", keys+", MARKER") + localsOf("ARGV", params+", "+sharedTerms) +
			body(once.always...) + body(each...)
	})
	s.own = len(own)
	s.terms = terms

	s.many = newScript(func() string {
		return "local CLOCK, QUIET, SERVER\n" +
			// A global costs a look-up each time.
			"local KEYS, ARGV, redis, string, pcall, type = KEYS, ARGV, redis, string, pcall, type\n" +
			"local CALLS, " + sharedTerms + " = tonumber(ARGV[1]), unpack(ARGV, 2, 5)\n" +
			"local MARKER = KEYS[4 * CALLS + 1]\n" +
			body(once.always...) + body(once.many...) +
			"local function one(" + keys + ", " + params + ")\n" + body(each...) + "end\n" +
			body("each")
	})
	return s
}

// localsOf declares the first elements of a table under some names. Indexing costs less than a call of unpack.
func localsOf(table, names string) string {
	elements := make([]string, 1+strings.Count(names, ","))
	for i := range elements {
		elements[i] = table + "[" + strconv.Itoa(i+1) + "]"
	}
	return "local " + names + " = " + strings.Join(elements, ", ") + "\n"
}

// prelude is the files that come before the first call: in each run, and in a run
// of many calls.
type prelude struct{ always, many []string }

// A sharedDefinition is Lua code that defines names for several scripts. A script gets only those that it uses,
// just before their first use, so that a fast path pays for no others.
type sharedDefinition struct {
	names  []string
	source string
}

func (d sharedDefinition) isUsedIn(source string) bool {
	return slices.ContainsFunc(d.names, func(name string) bool { return strings.Contains(source, name) })
}

func luaConstant[T int64 | string](name string, value T) sharedDefinition {
	return sharedDefinition{names: []string{name}, source: fmt.Sprintf("local %s = %#v\n", name, value)}
}

func sharedDefinitions() []sharedDefinition {
	return []sharedDefinition{
		{names: []string{"parse_marker", "format_marker"}, source: readScript("markerformat")},
		luaConstant("VOTING", strconv.Itoa(storedVoting)),
		luaConstant("SUSPENDED", strconv.Itoa(storedSuspended)),
		// The pattern of a voting marker, which captures its longest TTL. It is cheaper than parse_marker.
		luaConstant("MARKER_THAT_VOTES", "^"+strconv.Itoa(storedVoting)+" (%d+) "),
		luaConstant("SINGLE_LIMIT", singleLimit.Milliseconds()),
		luaConstant("LONGEST_TTL", longestTTL.Milliseconds()),
		luaConstant("FENCE_EPOCH", fenceEpoch.Unix()),
		luaConstant("PROBE_RESOURCE", ProbeResource),
		// The pattern of any token, and of one whose client lists a single node, see Token.withListedNodes.
		luaConstant("ANY_TOKEN", "^[%x-]+/%d+/"),
		luaConstant("SINGLE_NODE_TOKEN", "^%x+%-%x+%-"+strconv.FormatInt(listVersion<<12|1, 16)+"%-"),
	}
}
