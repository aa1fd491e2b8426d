package judge

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"dlock/inspect/dialect"
	"dlock/inspect/internal/timetext"
)

// WarningKind says what one of a plan's Warnings is about.
type WarningKind uint8

const (
	WarnOther           WarningKind = iota // also used for warnings that the caller has appended
	WarnMayBeData                          // the key may not be a lock
	WarnHolderContinues                    // what happens to the previous holder
	WarnOtherToken                         // another owner's copies stay
	WarnNotification                       // waiters may not be notified
	warnNotUnique                          // a WarnOther that a later step of planning may reword
)

func (p Plan) WarningsOf(kinds ...WarningKind) []string { return p.selectWarnings(kinds, true) }

// WarningsExcept returns the warnings of all other kinds.
func (p Plan) WarningsExcept(kinds ...WarningKind) []string { return p.selectWarnings(kinds, false) }

func (p Plan) selectWarnings(kinds []WarningKind, among bool) (selected []string) {
	for i, text := range p.Warnings {
		kind := WarnOther
		if i < len(p.warningKinds) && p.warningKinds[i] != warnNotUnique {
			kind = p.warningKinds[i]
		}
		if slices.Contains(kinds, kind) == among {
			selected = append(selected, text)
		}
	}
	return selected
}

func (p *Plan) warn(kind WarningKind, text string) {
	p.Warnings = append(slices.Clip(p.Warnings), text)
	p.warningKinds = append(slices.Clip(p.warningKinds), kind)
}

const (
	oneOfSeveral        = "Only 1 of %d holders is released; the others keep the lock."
	mayReleaseNewerHold = "The value is not unique: this may release a newer holder's lock."
)

// warnOfEnding adds the warnings of an [evidence.Ending], whose first is about the holder.
func (p *Plan) warnOfEnding(l Lock, warnings []string) {
	kind := WarnHolderContinues
	for _, text := range warnings {
		p.warn(kind, text)
		kind = WarnOther
	}
	if n := len(l.Holders()); n > 1 {
		p.warn(WarnOther, fmt.Sprintf(oneOfSeveral, n))
	}
}

// endsWithLastReader reports whether the release of an owner deletes the entries of other
// holders too, unless they have timeout keys. Redisson's own unlock does that, except under a writer.
func endsWithLastReader(l Lock, o Owner) bool {
	writerStays := slices.ContainsFunc(l.Holders(), func(h Owner) bool {
		return h.Mode == "write" && h.Token != o.Token
	})
	return l.Library == "redisson" && l.Kind == dialect.ReadWrite && !writerStays
}

// warnOfRedis adds the consequences of releasing an owner of a lock in Redis.
func (p *Plan) warnOfRedis(l Lock, o Owner) {
	if l.MayBeData() {
		p.warn(WarnMayBeData, "This key may not be a lock: if it is data, the release deletes that data.")
	}
	p.warnOfWholeHash()
	p.warn(WarnHolderContinues, "Releasing does not stop the holder: two clients may run at once.")
	p.warnOfLibrary(&l)
	switch n := len(l.Holders()); {
	case n > 1 && endsWithLastReader(l, o):
		p.warn(WarnOther,
			fmt.Sprintf("Only 1 of %d holders is released, but the whole lock is deleted if no other reader has a rwlock_timeout key left.", n))
	case n > 1 && l.IsUnknownHash(): // its holders can be released together
		p.warn(WarnOtherToken, fmt.Sprintf(oneOfSeveral, n))
	case n > 1:
		p.warn(WarnOther, fmt.Sprintf(oneOfSeveral, n))
	}
	p.warnOfRemainingCopies(&l, o)
	if l.Library == dialect.Unknown {
		p.warn(WarnNotification, "Unknown library: Pub/Sub or BLPOP waiters may not be notified.")
	}
	if _, err := strconv.Atoi(l.StoredToken(o.Token)); err == nil && p.Weak && o.Expiry.Never {
		p.warn(WarnOther, "This key may be a counter, such as a semaphore. Deleting it can block clients indefinitely.")
	}

	blunt := func(s Step) bool { return s.Send && (s.seen == nil || s.seen.never) }
	switch {
	case p.Weak && !slices.ContainsFunc(p.Steps, blunt):
		p.warn(warnNotUnique, "The value is not unique. The release is aborted if the TTL has been reset.")
	case p.Weak:
		p.warn(warnNotUnique, mayReleaseNewerHold)
	}
}

// warnOfWholeHash names the fields that are deleted, of which the token shows nothing.
func (p *Plan) warnOfWholeHash() {
	read := modelOf(*p.from, p.Token)
	if !isWholeHash(read) {
		return
	}
	fields := read.Entry().Items
	raw := dialect.Raw{Key: p.ID.Key, Type: p.Type, Length: int64(len(fields))}
	var names []string
	for _, field := range fields[:min(itemsShown, len(fields))] {
		name, _ := raw.Shown(dialect.RawEntry{Item: field})
		names = append(names, dialect.LoggedName(name))
	}
	if len(fields) > len(names) {
		names = append(names, fmt.Sprintf("%d more", len(fields)-len(names)))
	}
	noun := plural(len(fields), "member", "members")
	if p.Type == "hash" {
		noun = plural(len(fields), "field", "fields")
	}
	p.warn(WarnOther, fmt.Sprintf("The whole %s is deleted, with its %s %s.", p.Type, noun, strings.Join(names, ", ")))
}

// warnOfLibrary adds what the holder's library may do after the release.
func (p *Plan) warnOfLibrary(l *Lock) {
	if l.Renewals > 0 && !l.Habits.Recreates {
		p.warn(WarnOther,
			fmt.Sprintf("%d %s observed; some libraries recreate the key on the next one.",
				l.Renewals, plural(l.Renewals, "renewal", "renewals")))
	}
	if h := l.Habits; h.Recreates {
		within := ""
		if period := max(l.RenewalPeriod, h.Renews); period > 0 {
			within = ", within " + timetext.Bound(period)
		}
		p.warn(WarnOther,
			fmt.Sprintf("%s recreates a deleted lock at its next renewal%s: check again after that, and stop the holder if it did.",
				l.libraryPhrase(), within))
	}
	if l.Habits.Careless {
		p.warn(WarnOther,
			fmt.Sprintf("%s releases without checking the holder: the previous holder can still release the next holder's lock.",
				l.libraryPhrase()))
	}
	if l.Habits.Enqueued {
		p.warn(WarnOther,
			fmt.Sprintf("%s acquires the lock when a job is queued: if that job runs later, it runs without the lock.",
				l.libraryPhrase()))
	}
	if c := l.Habits.Consequence; c != "" {
		p.warn(WarnOther, "In addition, "+c+".")
	}
}

// warnOfRemainingCopies names the nodes that may keep the key: they are unreachable, or store another token.
func (p *Plan) warnOfRemainingCopies(l *Lock, o Owner) {
	var silent, others []string
	for _, c := range l.Copies {
		switch {
		case c.Answer == AnswerUnreachable:
			silent = append(silent, c.Node)
		case c.HasToken && !c.Stores(o.Token) && !c.cut():
			others = append(others, c.Node)
		}
	}
	if len(silent) > 0 {
		until := "it expires"
		if o.Expiry.Never {
			until = "it is deleted, since it has no TTL"
		}
		p.warn(WarnOther,
			fmt.Sprintf("%s %s unreachable; the key may remain there until %s.",
				list(silent), plural(len(silent), "is", "are"), until))
	}
	if len(others) > 0 {
		p.warn(WarnOtherToken,
			fmt.Sprintf("%s %s another token, which is left unchanged.",
				list(others), plural(len(others), "stores", "store")))
	}
}
