package release

import (
	"slices"
	"strings"
	"sync"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/trace"
)

// OwnerTrace searches the samples of a trace for evidence that a holder is running: a command that has its name in a
// value, on a lock of the same database. Polls miss short jobs and refused attempts. It is safe for concurrent use.
type OwnerTrace struct {
	// Globs are those of the search. Set them before the first sample.
	Globs []string

	names []string
	db    int

	mu         sync.Mutex
	hasSamples bool
	first      *OwnerCommand
	// script is the last call with the holder's name whose key is not known to be a lock. What it does may show that.
	script *OwnerCommand
	// uses has the keys of all the owner's holds, and no others.
	uses map[string]keyUse
	// byOperator has what forced releases and their undos have done to the owner's holds.
	byOperator map[keyChange]bool
}

// keyUse is the most that a trace has seen done to a key.
type keyUse uint8

const (
	unused    keyUse = iota
	requested        // by the owner, with a command that fails while the key exists
	written
)

// OwnerCommand is the traced command that shows a running holder. Its texts are raw bytes.
type OwnerCommand struct {
	At time.Time
	// Addr is the client's, or "". Value is the argument with the holder's name, or its mask.
	Addr, Name, Key, Value string
}

// Trace returns what takes the samples of a trace, once all holds are added. otherNames are further
// names by which the user has selected them.
func (w *Watch) Trace(otherNames ...string) *OwnerTrace {
	names := slices.DeleteFunc(slices.Concat(w.owner.names, otherNames), func(name string) bool {
		return name == "" || dialect.Filler(name)
	})
	slices.Sort(names)
	t := &OwnerTrace{names: slices.Compact(names), uses: make(map[string]keyUse, len(w.owner.locks))}
	t.byOperator = make(map[keyChange]bool)
	for key, owned := range w.owner.locks {
		t.db = owned.first.ID.DB
		t.uses[key] = unused
	}
	w.owner.trace = t
	return t
}

// Add takes the output of MONITOR.
func (t *OwnerTrace) Add(sample string) {
	for c := range trace.SentCommands(sample) {
		switch {
		case c.DB != t.db:
		case c.ByOperator:
			t.addOperatorCommand(c)
		default:
			t.addCommand(c)
		}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.hasSamples = true
}

func (t *OwnerTrace) addCommand(c trace.SentCommand) {
	named := slices.IndexFunc(c.Values, t.isInValue)
	use := unused
	if changesHold(c) {
		use = written
	} else if named >= 0 {
		use = requested
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	for _, key := range c.Keys {
		before, isHeld := t.uses[key]
		if isHeld && use > before {
			t.uses[strings.Clone(key)] = use
		}
		switch {
		case t.first != nil:
		case t.script != nil && t.script.Key == key && slices.Contains(endsOrRenews, c.Name):
			t.first = t.script
		case named < 0:
		case isHeld || t.usesAsLock(c, key, c.Values[named]):
			t.first = ownerCommand(c, key, c.Values[named])
		case key == c.Keys[0] && passesTokenToScript(c, c.Values[named]):
			t.script = ownerCommand(c, key, c.Values[named])
		}
	}
}

// addOperatorCommand takes a command of a script, which runs only if the release or the undo succeeds.
func (t *OwnerTrace) addOperatorCommand(c trace.SentCommand) {
	restores := slices.Contains(storesHolder, c.Name) && slices.ContainsFunc(c.Values, t.isInValue)
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, key := range c.Keys {
		_, isHeld := t.uses[key]
		switch {
		case restores:
			t.byOperator[keyChange{holdBegan, strings.Clone(key)}] = true
		case isHeld && changesHold(c):
			t.byOperator[keyChange{holdEnded, strings.Clone(key)}] = true
			t.byOperator[keyChange{kind: anyHoldEnded}] = true
		}
	}
}

func ownerCommand(c trace.SentCommand, key, value string) *OwnerCommand {
	return &OwnerCommand{
		At:    c.At,
		Addr:  strings.Clone(c.Addr),
		Name:  strings.ToUpper(c.Name),
		Key:   strings.Clone(key),
		Value: strings.Clone(shownValue(key, value)),
	}
}

// isInValue also decodes the value, since a library may store the parts of a name apart.
func (t *OwnerTrace) isInValue(value string) bool {
	holder := withValue(inspect.Owner{}, "", value).Name
	return slices.ContainsFunc(t.names, func(name string) bool { return name == holder || ContainsWord(value, name) })
}

// usesAsLock is false for a log or a heartbeat, where a supervisor or a new process may write the name too.
func (t *OwnerTrace) usesAsLock(c trace.SentCommand, key, value string) bool {
	// A glob such as * covers those keys as well.
	isSearched := func(glob string) bool { return dialect.Names(glob) && dialect.GlobMatches(glob, key) }
	format, _ := dialect.Recognise(dialect.Text(key, value))
	isLockCommand := setsIfAbsent(c) || c.Name == "delifeq" || hasOption(c, "ifeq")
	isOtherLock := dialect.MentionsLock(key) || format.Confidence == dialect.Certain || isLockCommand
	return isOtherLock || slices.ContainsFunc(t.Globs, isSearched)
}

// passesTokenToScript is false for a log entry, which has several words or fields.
func passesTokenToScript(c trace.SentCommand, value string) bool {
	isScript := strings.HasPrefix(c.Name, "eval") || c.Name == "fcall"
	return isScript && !strings.Contains(value, " ") && !dialect.IsRecord(value)
}

func setsIfAbsent(c trace.SentCommand) bool {
	return strings.HasSuffix(c.Name, "setnx") || (c.Name == "set" || c.Name == "msetex") && hasOption(c, "nx")
}

func hasOption(c trace.SentCommand, option string) bool {
	return slices.ContainsFunc(c.Values, func(value string) bool { return strings.EqualFold(value, option) })
}

var (
	endsOrRenews = strings.Fields("del unlink delex delifeq expire pexpire expireat pexpireat getex")
	storesHolder = strings.Fields("set hset zadd sadd")
	writesHolder = strings.Fields("set setex psetex msetex getset hset hdel hincrby zadd zrem sadd srem")
)

// changesHold reports whether a command acquires, renews or releases a lock that exists.
func changesHold(c trace.SentCommand) bool {
	return slices.Contains(endsOrRenews, c.Name) || slices.Contains(writesHolder, c.Name) && !setsIfAbsent(c)
}

// shownValue masks what a scan without globs does, and any record, since a script's argument need not be a token.
func shownValue(key, value string) string {
	entry := dialect.Text(key, value)
	format, _ := dialect.Recognise(entry)
	mayBeSecret := dialect.IsRecord(value) || dialect.NamesCredential(key)
	if mayBeSecret || !new(dialect.Libraries).Shows(entry, format) {
		return dialect.Mask(value)
	}
	return value
}

// CollectTrace takes the evidence that the trace has found so far, and reports whether it has had any sample.
func (w *Watch) CollectTrace() (hasSamples bool) {
	t := w.owner.trace
	if t == nil {
		return false
	}
	w.owner.dropExplained()
	t.mu.Lock()
	defer t.mu.Unlock()
	w.owner.command = t.first
	w.owner.isRunning = w.owner.isRunning || t.first != nil
	return t.hasSamples
}

// OwnerCommand returns the first command that [Watch.CollectTrace] has taken as evidence, or nil.
func (w *Watch) OwnerCommand() *OwnerCommand { return w.owner.command }

func (t *OwnerTrace) useOf(key string) keyUse {
	if t == nil {
		return unused
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.uses[key]
}
