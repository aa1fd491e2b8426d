package words

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/internal/text"
)

// StepGroup is the nodes that are sent the same, or nothing for the same reason.
type StepGroup struct {
	Nodes []string
	// Command is what is sent, as redis-cli reads it; show it with [text.Escaped].
	Command string
	// LeftAlone says why nothing is sent, "" if something is.
	LeftAlone text.Safe
}

// Steps puts the steps of a plan together that say the same, those that send first.
func Steps(p *inspect.Plan) []StepGroup {
	var sent, spared []StepGroup
	for _, s := range p.Steps {
		if s.Send {
			sent = grouped(sent, StepGroup{Command: s.Command}, s.Node)
			continue
		}
		why := cmp.Or(strings.TrimRight(s.Why, ". "), "nothing to do")
		spared = grouped(spared, StepGroup{LeftAlone: "skipped, " + Prose(why)}, s.Node)
	}
	return append(sent, spared...)
}

// grouped adds a node to the group that says the same as g.
func grouped(groups []StepGroup, g StepGroup, node string) []StepGroup {
	i := slices.IndexFunc(groups, func(o StepGroup) bool {
		return o.Command == g.Command && o.LeftAlone == g.LeftAlone
	})
	if i < 0 {
		i = len(groups)
		groups = append(groups, g)
	}
	if !slices.Contains(groups[i].Nodes, node) {
		groups[i].Nodes = append(groups[i].Nodes, node)
	}
	return groups
}

// WithoutScript is a command with a note in place of its script.
func WithoutScript(command, note string) string {
	rest, isEval := strings.CutPrefix(command, "EVAL ")
	script, err := strconv.QuotedPrefix(rest)
	if !isEval || err != nil {
		return command
	}
	return "EVAL (" + note + ")" + rest[len(script):]
}

// Does says what a plan's script does on a node.
func Does(p *inspect.Plan) text.Safe {
	if p.Does != "" {
		return "checks that this holder still holds the lock, then " + Prose(p.Does)
	}
	does := "deletes the key"
	if instead := dialect.InsteadOfDelete(p.Library); instead != "" {
		does = instead + "; the key is kept"
	} else if p.Type != "" && p.Type != "string" {
		does = "removes this holder from the lock"
	}
	return "compares the token" + onlyIf(p.NoExpiry || p.ComparesHold(), " and the expiry") + ", then " + Prose(does)
}

// Changes names the keys that a plan may change.
func (v Voice) Changes(p *inspect.Plan) (keys text.Safe) {
	var related, signal text.Safe
	for _, key := range p.Keys() {
		switch {
		case key == p.ID.Key || keys == "":
			keys = Join(", ", keys, v.Key(key))
		case key == "lock-signal:"+strings.TrimPrefix(p.ID.Key, "lock:"):
			// Any string under lock: may be python-redis-lock's, whose waiters block on this key.
			// The script skips it if the ACL forbids it, or if it is on another shard.
			signal = v.Key(key) + " (to notify waiters, if accessible)"
		default:
			related = Join(", ", related, v.Key(key))
		}
	}
	return Join("; ", keys, onlyIf(related != "", "related: "+related), signal)
}

// Servers names the addresses of a deployment, and in Redis a lock's database. Of more than most
// it gives the number, and of a cluster it names the server of a single lock.
func Servers(t inspect.Target, l *inspect.Lock, single bool, most int) text.Safe {
	var addrs []text.Safe
	for _, n := range t.Nodes {
		isOnNode := func(c inspect.Copy) bool { return c.Node == n.Name }
		if !single || len(l.Copies) == 0 || slices.ContainsFunc(l.Copies, isOnNode) {
			addrs = append(addrs, text.Clean(n.Addr))
		}
	}
	named := Join(", ", addrs[:min(most, len(addrs))]...) + onlyIf(len(addrs) > most, " +"+Number(len(addrs)-most))
	return Join(", ", named, onlyIf(t.Store == dialect.Redis, "db "+Number(l.ID.DB)))
}

// ArmWord is what has to be typed: the last part of the name if that is short and can be typed, and otherwise
// "release". It only has to make a person stop and read, so locks may share it, and the token does not matter.
// Of a key that may be data it is the whole name, if that can be typed.
func ArmWord(l inspect.Lock, token string) (word string, what text.Safe) {
	if !l.IsCertainWithoutGlob() && typeable(l.ID.Key) {
		return l.ID.Key, "the full name"
	}

	word = cmp.Or(l.Resource, l.ID.Key)
	i := strings.LastIndexAny(word, ":/")
	if i < len(word)-1 {
		word = word[i+1:]
	}
	switch {
	case !typeable(word):
		return "release", "the word"
	case word == l.ID.Key, word == l.Resource && !strings.HasSuffix(l.ID.Key, word):
		return word, "the name"
	}
	return word, "the last part of the name"
}

// WholeNames confirm a release as [ArmWord] does: who types more of a name than was asked
// for means the same lock.
func WholeNames(l *inspect.Lock) (names []string) {
	if l.ID.Key != "" {
		names = append(names, l.ID.Key)
	}
	if l.IsCertainWithoutGlob() && l.Resource != "" {
		names = append(names, l.Resource)
	}
	return names
}

// typeable reports whether a word is short, printable ASCII, so that any user can type it.
func typeable(s string) bool {
	if s == "" || len(s) > 24 {
		return false
	}
	for i := 0; i < len(s); i++ {
		if s[i] <= ' ' || s[i] > '~' || s[i] == '\\' {
			return false
		}
	}
	return true
}
