package diagnosis

import (
	"cmp"
	"slices"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/trace"
	"dlock/ui/internal/cmdline"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// This file has the answer about a Redis key that may be data, or whose format is unknown:
// what it stores, and how to remove that.

// An answer lists at most entriesShown entries of a key, such as the fields of a hash. It offers a release command for
// at most entriesOffered of them.
const entriesShown, entriesOffered = 5, 3

// wholeValue is the name in "--entry value", which selects the whole content of a key that has no entries, such as a
// string.
const wholeValue = "value"

// Stored is the content of the key that an answer explains.
type Stored struct {
	// Type is the key's Redis type. Length is the number of its entries, or 0 if it is no collection.
	Type   string
	Length int64
	// Entries describes some of the entries, first those that are most likely locks.
	Entries []text.Safe

	key, picked, problem string
	expiry               inspect.Expiry
	// offered has the entries that get a release command. Each was read again by itself, in the way that dlock release
	// reads it, so that the command's token matches.
	offered []*inspect.Lock
	// hasLockContent says that an entry suggests a lock.
	hasLockContent bool
	// isRecord says that the key is a collection, a document, a URL or a long text.
	isRecord bool
	// shown has the values that Entries prints in full, by their masked form ("sha256:…"). The rest of the answer uses
	// it to print those values unmasked too.
	shown map[string]string
}

// shownValue returns the value behind a masked token, if the content of a key shows it. s may be nil.
func (s *Stored) shownValue(key, token string) (value string, isShown bool) {
	if s == nil || s.key != key {
		return "", false
	}
	value, isShown = s.shown[token]
	return value, isShown
}

// describe words one entry of the key c. If the text has the entry's whole value, it adds that value to s.shown. A
// value that is the holder's name is not masked, since the rest of the answer prints that name anyway.
func (s *Stored) describe(c *Case, e rankedEntry, redact func(string) string) text.Safe {
	isHolderName := func(o inspect.Owner) bool { return o.Called() == e.Value }
	if e.raw.Type == "string" && e.Value != "" && slices.ContainsFunc(c.Lock.Owners, isHolderName) {
		return text.Clean(dialect.Excerpt(redact(e.Value)))
	}
	_, value := e.raw.Shown(e.RawEntry)
	if value == dialect.Excerpt(e.Value) {
		s.shown[dialect.Mask(e.Value)] = redact(e.Value)
	}
	return words.RawEntry(e.raw, e.RawEntry, redact)
}

// RawReader reads the entries of a key without decoding a library's format. It returns nil after a failure.
type RawReader func(dialect.RawRequest) *inspect.Lock

// ReadStored reads the raw content of the named key, or else of the first problem's key, into [Run.Stored]. It does
// nothing if the key is missing, or if the answer does not need the content. picked is the value of --entry, or "".
func (s *Survey) ReadStored(picked string, read RawReader, redact func(string) string) {
	c := cmp.Or(s.Asked, s.problemLackingContent())
	if c == nil || !c.hasUnknownFormat(picked != "") {
		return
	}
	request := dialect.RawRequest{Key: c.Lock.ID.Key, Names: []string{picked}, Only: true}
	if picked == "" {
		request.Names = tracedEntries(s.Commands)
		request.Only = false
	}
	l := read(request)
	if l != nil && picked == wholeValue && !isCollection(l) { // "value" names no real entry, so read the whole key
		l = read(dialect.RawRequest{Key: request.Key})
	}
	if l == nil {
		return
	}

	stored := &Stored{key: request.Key, picked: picked, shown: make(map[string]string)}
	entries := stored.collect(l, request.Names)
	if stored.Type == "" {
		return
	}
	stored.hasLockContent = slices.ContainsFunc(entries, rankedEntry.suggestsLock)
	isRecord := func(e rankedEntry) bool { return dialect.IsRecord(e.Value) }
	stored.isRecord = stored.Type != "string" || c.Lock.StoresRecord() || slices.ContainsFunc(entries, isRecord)

	isSmall := max(stored.Length, int64(len(entries))) <= entriesOffered
	for i, e := range entries[:min(len(entries), entriesShown)] {
		if !isSmall && e.rank == rankOther && entries[0].rank != rankOther {
			break // the remaining entries are data beside a likely lock
		}
		stored.Entries = append(stored.Entries, stored.describe(c, e, redact)+onlyOn(l, e.Item))
		isLikeliest := e.rank == entries[0].rank && (e.rank != rankOther || isSmall)
		if !isLikeliest || i >= entriesOffered || i > len(stored.offered) {
			continue
		}
		one := read(*dialect.RawRequestFor(request.Key, e.raw.Token(e.RawEntry)))
		if one != nil && len(one.Owners) == 1 && one.Owners[0].Token == e.raw.Token(e.RawEntry) {
			stored.offered = append(stored.offered, one)
		}
	}
	s.Stored = stored
}

func isCollection(l *inspect.Lock) bool {
	return slices.ContainsFunc(l.Copies, func(c inspect.Copy) bool { return c.Raw() != nil && c.Raw().Length > 0 })
}

// problemLackingContent returns the survey's first problem if its key may be data, and the answer could offer its
// release after printing the key's value. It is nil otherwise.
func (s *Survey) problemLackingContent() *Case {
	sets := s.Alike(s.Problems)
	if len(sets) == 0 || len(sets[0]) > 1 {
		return nil
	}
	c := explainedLock{Writer: s.plainWriter(), Case: *sets[0][0]}
	if !c.getsStepsUnnamed() || !c.mustShowContent() || !c.mayShowUnasked() {
		return nil
	}
	return &c.Case
}

// onlyOn returns a suffix such as " (on a, b)", which names the nodes that store an entry. It is "" unless some other
// node is known to lack the entry.
func onlyOn(l *inspect.Lock, item dialect.Item) text.Safe {
	var nodes []text.Safe
	isLacking := false
	for _, c := range l.Copies {
		raw := c.Raw()
		switch {
		case raw == nil:
			isLacking = isLacking || c.Answer == inspect.AnswerFree
		case slices.ContainsFunc(raw.Entries, func(e dialect.RawEntry) bool { return e.Item == item }):
			nodes = append(nodes, text.Clean(c.Node))
		default:
			hasOtherValue := slices.ContainsFunc(raw.Entries, func(e dialect.RawEntry) bool {
				return e.Name == item.Name
			})
			isLacking = isLacking || hasOtherValue || int64(len(raw.Entries)) == raw.Length
		}
	}
	if !isLacking {
		return ""
	}
	return " (on " + words.Join(", ", nodes...) + ")"
}

func tracedEntries(commands []trace.CommandCount) (names []string) {
	for _, c := range commands {
		if c.Entry != "" && !slices.Contains(names, c.Entry) && len(names) < entriesShown {
			names = append(names, c.Entry)
		}
	}
	return names
}

// entryRank orders entries by how likely they are locks.
type entryRank uint8

const (
	rankRequestedLock entryRank = iota
	rankLockWord
	rankRequested // the user has named it, or traced clients use it; they may merely be reading data
	rankOther
)

type rankedEntry struct {
	dialect.RawEntry
	raw  *dialect.Raw
	rank entryRank
}

// collect stores the key's type, length and expiry in s. It returns the distinct entries that any node has, first those
// that are most likely locks.
func (s *Stored) collect(l *inspect.Lock, requested []string) (all []rankedEntry) {
	seen := make(map[dialect.Item]bool)
	for _, c := range l.Copies {
		raw := c.Raw()
		if raw == nil {
			continue
		}
		s.Type = raw.Type
		s.Length = max(s.Length, raw.Length)
		s.problem = cmp.Or(s.problem, raw.Problem)
		s.expiry = evidence.Later(s.expiry, c.Expiry)

		for _, e := range raw.Entries {
			rank := rankOther
			switch isRequested := s.picked != "" || slices.Contains(requested, e.Name); {
			case isRequested && dialect.SaysLock(e.Name):
				rank = rankRequestedLock
			case dialect.SaysLock(e.Name):
				rank = rankLockWord
			case isRequested:
				rank = rankRequested
			}
			if !seen[e.Item] {
				all = append(all, rankedEntry{e, raw, rank})
				seen[e.Item] = true
			}
		}
	}
	slices.SortStableFunc(all, func(a, b rankedEntry) int { return cmp.Compare(a.rank, b.rank) })
	return all
}

// hasUnknownFormat reports whether the answer needs the key's raw content. It is normally false for a lock in a known
// library's format. isPicked says that the user has named an entry with --entry; such an entry may be one that dlock
// overlooked when it decoded the key.
func (c Case) hasUnknownFormat(isPicked bool) bool {
	l := c.Lock
	exists := slices.ContainsFunc(l.Copies, func(one inspect.Copy) bool { return one.Type != "" })
	switch {
	case !l.OnRedis() || l.Companion != nil || !exists:
		return false
	case l.MoreOwners() && (isPicked || len(l.Owners) == 0), l.State == inspect.Expired && isPicked:
		return true
	case l.State == inspect.Expired && c.leftover() != "":
		return false
	// The answer will offer a release, so the user must see the content first.
	case c.contentHelps() && !c.Holder.Alive() && !c.changesHands():
		return true
	}
	return !l.IsCertain() || l.Library == dialect.Unknown && !c.hasRelease()
}

func (c Case) hasRelease() bool {
	owner, _ := c.Lock.Holder()
	_, err := inspect.PlanRelease(*c.Lock, owner.Token)
	return err == nil && !c.Lock.IsUnknownHash() // each field of a hash in an unknown format may be a separate lock
}

// looksLikeData reports whether a key is probably data: it is not certainly a lock, and either its name suggests data,
// or neither its name nor its use suggests a lock.
func (c Case) looksLikeData() bool {
	nothingSuggestsLock := !c.Suspect() && !c.mayBeLock()
	return !c.Lock.IsCertain() && (nothingSuggestsLock || dialect.NamedLikeData(c.Lock.ID.Key))
}

// withStored adds the key's content to its ordinary answer. It replaces the verdict and the steps if the key may be
// data.
func (c explainedLock) withStored(a Answer) Answer {
	stored := c.Run.Stored
	a.Stored = append([]text.Safe{stored.summary()}, stored.Entries...)
	// Handovers show a healthy lock only if the key has a single entry. In a larger collection, one entry may be
	// abandoned while clients add and remove the others.
	isReleasedByClients := stored.Length <= 1 && (c.Conclusion == inspect.SeemsHealthy || c.Lock.Hot())
	hasOwnSteps := c.hasRelease() && (!c.looksLikeData() || c.Class() == Problem)
	if stored.picked == "" && (isReleasedByClients || hasOwnSteps) {
		mayLeadToRelease := a.hasRelease() || !isReleasedByClients && c.differsFromAttempts()
		if mayLeadToRelease && !c.hasSignOfLock() {
			return c.asPossibleData(a)
		}
		return c.withStepIfRewritten(a)
	}
	if c.findingWithID(evidence.FindingDeclaredData) != nil {
		a.Sentence = c.key + " is data, according to the data setting."
		a.Steps = []Step{{
			Kind:   StepFix,
			Advice: "dlock does not release it. If it is a lock, remove its glob from that setting, and repeat this.",
		}}
		return a
	}

	const doubt = "dlock cannot tell whether it is a lock or data."
	if c.Class() == Other {
		a.Sentence = c.key + " exists, in no lock format that dlock knows."
		a.Evidence = c.storedEvidence()
		if c.OutlastsSimilar {
			a.Sentence = c.key + " " + outlastsSimilar + "."
		}
	}
	if stored.picked == "" && !c.hasSignOfLock() {
		return c.asData(a)
	}
	a.Sentence += " " + doubt
	if c.storedExpiresSoon() {
		a.Steps = c.withBugFix([]Step{c.waitAMinute("Within a minute it expires, or a client resets its TTL.")})
		return a
	}
	const check = "Make sure in the application's code that this is a lock, and that its holder is not running."
	a.Steps = c.withBugFix(c.removeStored(check))
	return a
}

// storedEvidence is the evidence about a key in an unknown format: its refused attempts and its expiry. Refusals are
// listed even if the key is not named like a lock. Otherwise the reader would see only a count of SET commands, and
// assume that they had succeeded.
func (c explainedLock) storedEvidence() (facts []Fact) {
	if c.Lock.RefusedAttempts() > 0 {
		facts = append(facts, Fact{AboutWaiting, c.waiting()})
	}
	left, expires := c.Run.Stored.expiry.Remaining(c.now)
	if !expires {
		return append(facts, Fact{AboutExpires, "never"})
	}
	return append(facts, Fact{AboutExpires, "in " + text.Brief(left)})
}

func (s *Stored) summary() text.Safe {
	if s.Length == 0 {
		return "a " + text.Clean(s.Type)
	}
	summary := "a " + text.Clean(s.Type) + " with " + words.Plural(int(s.Length), "entry", "entries")
	if len(s.Entries) > 0 && int64(len(s.Entries)) < s.Length {
		summary += ", including"
	}
	return summary
}

// removeStored returns the steps that remove the key or its entries. The parameter check is a sentence that tells the
// user what to verify before removing anything.
func (c explainedLock) removeStored(check text.Safe) []Step {
	stored := c.Run.Stored
	pick := Step{
		Kind:     StepRelease,
		Lead:     "For the command that removes one entry, give its name:",
		Commands: c.Why(stored.key, "--entry", "NAME"),
	}
	canPick := stored.picked == "" && stored.Length > 1
	switch {
	case c.removesWholeKey():
		return []Step{c.releaseWholeKey(check)}
	case len(stored.offered) > 0 && canPick && stored.Length > int64(len(stored.offered)):
		release := c.releaseEntries(check)
		release.Advice += " For another entry, repeat this with --entry NAME."
		return []Step{release}
	case len(stored.offered) > 0:
		return []Step{c.releaseEntries(check)}
	case stored.problem != "" && canPick:
		pick.Advice = "dlock cannot read all of it: " + words.Prose(stored.problem) + "."
		return []Step{pick}
	case stored.problem != "":
		advice := "dlock removes only what it can read: " + words.Prose(stored.problem) +
			". If it is a lock, remove it with the program that created it."
		return []Step{{Kind: StepFix, Advice: words.Join(" ", advice, c.untilExpiry())}}
	case canPick:
		return []Step{pick}
	case len(stored.Entries) == 0 && stored.picked != "":
		return []Step{{
			Advice:   "It has no entry " + text.Argument(stored.picked) + ".",
			Lead:     "To see what it stores:",
			Commands: c.Why(stored.key),
		}}
	}
	return []Step{{
		Kind:   StepCheck,
		Advice: "It changed while dlock read it, so a client is writing it. If work is stuck, stop that client, and repeat this.",
	}}
}

// removesWholeKey reports whether the answer offers one command that deletes the whole key, instead of a command for
// each entry. It is false for a hash that names no holder if traced clients use its fields separately, since each field
// may then be a lock of its own.
func (c explainedLock) removesWholeKey() bool {
	owner, _ := c.Lock.Holder()
	mayHaveSeveralLocks := owner.Name == "" && len(tracedEntries(c.Run.Commands)) > 0
	isOneLock := c.isWholeHash() && !mayHaveSeveralLocks || c.Lock.State == inspect.Split && c.Lock.Type == "string"
	if c.Run.Stored.picked != "" || !isOneLock {
		return false
	}
	return len(c.releases().Commands) > 0
}

func (c explainedLock) releaseWholeKey(check text.Safe) Step {
	releases := c.releases()
	oneField := onlyIf(c.Run.Stored.Length > 1, "To remove only one field, repeat this with --entry NAME.")
	return Step{
		Kind:     StepRelease,
		Advice:   words.Join(" ", c.withStoredDoubts(check), oneField, releases.Note),
		Lead:     "This deletes the whole key:",
		Commands: releases.Commands,
	}
}

// withStoredDoubts returns the advice in check, with a warning added if the key is named like data, or if clients keep
// resetting its TTL as a running holder would.
func (c explainedLock) withStoredDoubts(check text.Safe) text.Safe {
	if dialect.NamedLikeData(c.Run.Stored.key) {
		check = "It is named like data, which must not be deleted. " + check
	}
	if c.isTTLBeingReset() && !c.Holder.RenewedByWaiters {
		check += " Clients keep resetting its TTL, as a running holder does."
	}
	return check
}

// isTTLBeingReset reports whether clients keep resetting the named key's TTL.
func (c explainedLock) isTTLBeingReset() bool {
	return c.Lock.Renewals > 1 || c.Run.renewingHosts() > 0 || c.Holder.RenewedByWaiters
}

func (c explainedLock) releaseEntries(check text.Safe) Step {
	stored := c.Run.Stored
	step := Step{Kind: StepRelease, Advice: c.withStoredDoubts(check)}
	var notes []text.Safe
	for i, l := range stored.offered {
		r, noUndo := cmdline.ReleaseEntry(l, c.isTTLBeingReset(), c.Snapshot.Target, c.Access)
		step.Commands = append(step.Commands, r.Commands...)
		note := words.Join(" ", r.Note, r.Refusal)
		if !slices.Contains(notes, note) {
			step.Advice = words.Join(" ", step.Advice, note)
			notes = append(notes, note)
		}
		if noUndo != "" && len(stored.offered) > 1 {
			step.Advice += " Command " + words.Number(i+1) + " cannot be undone: " + noUndo + "."
		} else if noUndo != "" {
			step.Advice += " It cannot be undone: " + noUndo + "."
		}
	}

	switch {
	case len(step.Commands) == 0:
		step.Kind = StepFix
	case len(step.Commands) > 1:
		step.Lead = "Pick one of these, in the order of the stored entries. Each removes only its entry, unless that has changed:"
	case len(stored.Entries) > 1:
		step.Lead = "This removes only the first stored entry, unless it has changed:"
	default:
		step.Lead = "This removes only what is shown, unless it has changed:"
	}
	return step
}
