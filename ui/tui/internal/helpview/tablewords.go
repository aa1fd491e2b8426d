package helpview

import (
	"dlock/inspect"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/filter"
	"dlock/ui/tui/internal/screen"
)

// term is a word or sign of the table of locks.
type term struct {
	word, meaning text.Safe
	// applies is false if the deployments on the screen cannot show it.
	applies bool
}

const exampleToken = "5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa"

func atMost(sc *screen.Context) text.Safe {
	if sc.ASCII {
		return "<="
	}
	return "≤"
}

// tableColumns has for each column its title, and then the words of its cells. The legend has the
// statuses and the votes.
func tableColumns(sc *screen.Context) [][]term {
	redis := showsRedis(sc)
	otherStore := sc.Several || !redis
	redlock := redis && hasVotes(sc)
	times := text.Safe("×")
	if sc.ASCII {
		times = "x"
	}
	twoWaiters := text.Repeat(sc.Glyph.Waiter, 2)
	return [][]term{
		{
			{"STATE", "the lock's status; problems and suspects are listed first", true},
			{"suspect", "may be stuck, or a job that still runs", true},
			{"leader?", "its holder is alive, and the waiters may be standbys", true},
			{"renewed", "clients wait, and dlock renews it for a running holder", redis},
			{"no TTL", "never expires, but is too young to be a problem", redis},
			{"muted", "unconfirmed alarms are off for its group", true},
			{"GROUP", "keys that differ only in an ID; enter lists them", true},
		},
		{{"LOCK", "the key, or the pattern of a group", true}},
		{
			{"HOLDER", "the holder's name, else its address, else what the key stores", true},
			{sc.Format().Token(exampleToken), "the ends of a token, which identifies one hold", true},
			{"sha256:", "the hash of a value that may be a secret", redis},
			{"(empty)", "the value is an empty string", redis},
			{"likely, ?", "with an address: the trace has not confirmed it", redis},
			{"last:", "the last holder that dlock saw", true},
			{"ended 5s ago", "when the last hold that dlock saw ended", true},
			{"no quorum", "too few nodes are reachable to grant or read the lock", redlock},
			{words.Attempt, "a token that was never seen with a quorum", redlock},
			{"former", "its hold has ended, but a node still has its token", redlock},
			{"(r) (w)", "a reader, a writer; other lock modes are named", true},
			{"+2", "two more holders", true},
			{"(not recorded)", "the lock does not store its holder", true},
			{"queue key for", "a helper key, such as a queue of waiters, without its lock", redis},
			{"5 locks", "held in a group; " + sc.Glyph.More + " if the number is rising", true},
			{sc.Glyph.AtLeast + "30/min", "a group's recent acquisitions; polling misses short holds", true},
			{"5 possible", "a group's possible locks, whose status is PERHAPS", redis},
		},
		{
			{"TTL", "time left unless renewed; the bar is its share of the full TTL", true},
			{"none", "never expires", true},
			{"session", "held until unlock or disconnect", otherStore},
			{"7s " + sc.Glyph.Renewing, "TTL is being renewed", true},
			{"no " + sc.Glyph.Renewing, "no renewal observed", true},
			{"0s?", "TTL elapsed; not verified", true},
		},
		{
			{"VOTES", "the nodes that store the holder's token", redlock},
			{"NEED 3", "the quorum: a holder needs three votes", redlock},
			{"has 2", "the votes of a lock that lacks some", redlock},
		},
		{{"NODE", "the cluster node that has the key", sc.Several || sc.Target().Topology == inspect.Cluster}},
		{
			{"AGE", "how long the holder has had the lock", true},
			{sc.Glyph.AtLeast + "1m", "at least 1m", true},
			{atMost(sc) + "1m", "at most 1m", true},
			{"~1m", "an estimate", true},
		},
		{
			{"WAITERS", "clients that wait; without this column some may still wait", true},
			{"?", "unknown", true},
			{"none", "no client is waiting", true},
			{"likely", "clients seem to be polling for the lock", true},
			{twoWaiters + " 9s", "one mark for each client in the queue, and the longest wait", true},
			{"8" + twoWaiters, "a queue of eight", true},
			{".17 " + times + "3", "three waiters at the address that ends in .17", redis},
			{"9s ago", "when a trace last saw them", redis},
			{"gave up", "a client stopped trying without getting the lock", redis},
		},
		{{"REFUSED", "attempts that a trace saw fail during this hold", redis}},
	}
}

// tableHelp explains the columns and their words, as far as they pass the help's filter.
func (v *View) tableHelp(sc *screen.Context, w int) (out []string) {
	const wordCells = 17
	for _, column := range tableColumns(sc) {
		for i, t := range column {
			matches := v.Filter.Match(func(f *filter.Term) bool {
				return f.Contains("table", string(column[0].word), string(t.word), string(t.meaning))
			})
			if !t.applies || !matches {
				continue
			}
			ln := draw.NewLine(w)
			if i == 0 {
				ln.Add(sc.Strong, t.word)
			} else {
				ln.Add(sc.Plain, "  "+t.word)
			}
			out = append(out, draw.Hanging(ln, wordCells, sc.Plain, t.meaning)...)
		}
	}
	if out == nil {
		return nil
	}
	return append([]string{draw.NewLine(w).String(), draw.NewLine(w).Add(sc.Strong, "TABLE OF LOCKS").String()}, out...)
}
