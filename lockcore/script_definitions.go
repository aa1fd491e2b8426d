package lockcore

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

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
