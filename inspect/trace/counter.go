package trace

import (
	"cmp"
	"slices"
	"strings"

	"dlock/inspect/evidence"
)

// This file counts the commands on one key as they were sent, whether or not the replay can explain them.

// Command is a kind of command that a host has sent.
type Command struct {
	// Host is "" if it is unknown. Name is in upper case.
	Host, Name string
	Scripted   bool
}

// CommandCount is how often a [Command] was seen.
type CommandCount struct {
	Command
	Count int
	// Entry is the field or member that the command has named most often, if it named one repeatedly.
	Entry string
}

// Renews reports whether the command sets the TTL of a key that its sender takes to exist.
func (c Command) Renews() bool {
	return strings.Contains(c.Name, "EXPIRE") && !strings.HasSuffix(c.Name, "EXPIRETIME")
}

// IsEmptyCall reports whether the command calls a script with the key, and that script ran no command. That is how
// MONITOR shows the call of a script that the server does not have. Other calls are counted by their commands.
func (c Command) IsEmptyCall() bool { return callsScript(strings.ToLower(c.Name)) }

func callsScript(name string) bool {
	return strings.HasPrefix(name, "eval") || strings.HasPrefix(name, "fcall")
}

// commandCounter counts for one key.
type commandCounter struct {
	db  int
	key string
	// quoted is a part of each line with the key, which rules out most lines without decoding them.
	quoted  string
	counts  map[Command]int
	entries map[commandEntry]int
	// caller sent the last command, which is the script of the commands that follow it.
	caller string
	// byOperator says that this script is dlock's forced release of the key, or its undo.
	byOperator bool
	// emptyCall is the last command if it is counted as a call that ran nothing, and otherwise zero.
	emptyCall Command
	reads     ownReads
}

type commandEntry struct {
	Command
	name string
}

// CountCommands makes the replay count the commands on a key, for [Replay.Commands].
func (r *Replay) CountCommands(db int, key string) {
	isEscaped := func(c rune) bool {
		isPrintableASCII := ' ' <= c && c <= '~'
		return !isPrintableASCII || c == '"' || c == '\\'
	}
	quoted := `"` + key + `"`
	firstEscaped := strings.IndexFunc(key, isEscaped)
	if firstEscaped >= 0 {
		quoted = `"` + key[:firstEscaped]
	}
	r.counter = &commandCounter{
		db:     db,
		key:    key,
		quoted: quoted,
		counts: make(map[Command]int),
	}
	r.counter.entries = make(map[commandEntry]int)
}

// Commands returns those counts by host, and then the most frequent first. It leaves out dlock's releases,
// and the reads of its connections. isDlock says whether the server lists a connection as dlock's, and may be nil.
func (r *Replay) Commands(isDlock func(addr string) evidence.Maybe[bool]) (all []CommandCount) {
	if r.counter == nil {
		return nil
	}
	repeated := r.counter.mostRepeatedEntries()
	counts := r.counter.reads.ofOtherClients(isDlock)
	for command, n := range r.counter.counts {
		counts[command] += n
	}
	for command, n := range counts {
		all = append(all, CommandCount{command, n, repeated[command].name})
	}
	slices.SortFunc(all, func(a, b CommandCount) int {
		return cmp.Or(cmp.Compare(a.Host, b.Host), cmp.Compare(b.Count, a.Count), cmp.Compare(a.Name, b.Name))
	})
	return all
}

func (c *commandCounter) add(l line) {
	scripted := l.source == "lua"
	if scripted {
		c.uncountCall()
	}
	c.emptyCall = Command{}
	if !scripted {
		c.caller = l.source
		c.byOperator = strings.Contains(l.rest, c.quoted) && isOperatorCall(l)
	}
	if c.byOperator || l.db != c.db || !strings.Contains(l.rest, c.quoted) || !c.isAboutKey(l) {
		return
	}
	if !scripted && c.reads.take(l) {
		return
	}
	command := Command{parseClient(c.caller).host, strings.ToUpper(l.name), scripted}
	c.countEntry(command, l)
	if !scripted && c.reads.takeLookup(l) {
		return
	}
	if c.counts[command] > 0 || len(c.counts) < maxCached {
		c.counts[command]++
	}
	if callsScript(l.name) {
		c.emptyCall = command
	}
}

// uncountCall takes a command that the last call has run.
func (c *commandCounter) uncountCall() {
	if c.counts[c.emptyCall] > 1 {
		c.counts[c.emptyCall]--
	} else {
		delete(c.counts, c.emptyCall)
	}
}

// countEntry counts the commands with which a client tries or checks a lock that is one entry of a collection.
func (c *commandCounter) countEntry(command Command, l line) {
	const longest = 256
	if !slices.Contains([]string{"hsetnx", "hexists", "hget", "sadd", "sismember", "zadd", "zscore"}, l.name) {
		return
	}
	args, _ := l.args()
	if len(args) < 2 {
		return
	}
	name := args[1]
	if l.name == "zadd" {
		name = args[len(args)-1]
	}
	if len(name) <= longest && (c.entries[commandEntry{command, name}] > 0 || len(c.entries) < maxCached) {
		c.entries[commandEntry{command, strings.Clone(name)}]++
	}
}

func (c *commandCounter) mostRepeatedEntries() map[Command]commandEntry {
	most := make(map[Command]commandEntry)
	for e, n := range c.entries {
		best := most[e.Command]
		if n > 1 && cmp.Or(cmp.Compare(n, c.entries[best]), cmp.Compare(best.name, e.name)) > 0 {
			most[e.Command] = e
		}
	}
	return most
}

func (c *commandCounter) isAboutKey(l line) bool {
	args, _ := l.args()
	if callsScript(l.name) {
		return slices.Contains(keysOfCall(args), c.key)
	}
	step := keyStep(l.name)
	switch l.name {
	case "exists", "mget", "watch", "touch", "blpop", "brpop":
		step = 1
	case "object", "memory":
		return len(args) > 1 && args[1] == c.key
	case "publish", "spublish", "subscribe", "ssubscribe", "unsubscribe", "keys", "echo", "ping":
		return false
	}
	for key := range keysOf(l.name, cmp.Or(step, -1), args) {
		if key == c.key {
			return true
		}
	}
	return false
}
