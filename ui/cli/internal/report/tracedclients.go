package report

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"dlock/inspect/record"
	"dlock/ui/cli/internal/shared"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// shortTracedClients names, for the locks with most waiters, the clients that MONITOR samples showed.
// A stuck lock has its own lines, since its other holders are not to blame.
func (r report) shortTracedClients(s *record.Summary, stuck map[string]bool) {
	var keys []string
	for _, u := range s.Heard {
		isCertainWaiter := !u.Holder && u.Certain
		if isCertainWaiter && !stuck[u.Key] && !slices.Contains(keys, u.Key) {
			keys = append(keys, u.Key)
		}
	}
	groups := partition(keys, func(key string) shared.Text { return groupOf(s, key) })
	for _, same := range firstFew(groups) {
		key := same[0]
		waiters := tracedHosts(s, func(u record.TracedUse) bool { return u.Key == key && !u.Holder })
		r.line("* **Clients were seen waiting for %s**: %s%s", keyInMarkdown(key), waiters, r.longestHold(s, key))
		r.moreInGroup(s, key, len(same)-1, "more such lock")
	}
	r.seeBelow(len(groups), "such lock")
}

// tracedHosts lists the first few hosts of the selected clients that a trace has confirmed.
func tracedHosts(s *record.Summary, selected func(record.TracedUse) bool) string {
	var hosts []string
	for _, u := range s.Heard {
		if !u.Certain || !selected(u) {
			continue
		}
		host := own(words.ClientHost(u.TracedClient))
		if !slices.Contains(hosts, host) {
			hosts = append(hosts, host)
		}
	}
	if len(hosts) > maxInOverview {
		hosts = append(firstFew(hosts), "and others")
	}
	return strings.Join(hosts, ", ")
}

// longestHold returns the sentences about a lock's longest hold, or "". A list of all holders would
// include the waiters.
func (r report) longestHold(s *record.Summary, key string) string {
	i := slices.IndexFunc(s.Locks, func(l record.LockSummary) bool { return l.Key == key && l.Count > 0 })
	if i < 0 {
		return ""
	}
	h := s.Locks[i].Longest
	holder := r.client(key, h.Owner, h.Token)
	hosts := tracedHosts(s, func(u record.TracedUse) bool {
		isDuringHold := u.From.Before(h.To) && !u.At.Before(h.From)
		isItsHolder := u.Key == key && u.Holder && u.Token == h.Token
		return isItsHolder && isDuringHold
	})
	if hosts != "" {
		holder += ", at " + hosts
	}
	return fmt.Sprintf(". Its longest hold lasted %s, from %s, by %s. %s",
		r.holdFor(h), r.holdStart(s, h), holder, r.holdEnd(h))
}

// exampleClients returns a few holders and waiters of each group: first those of stuck locks, then those seen longest.
func exampleClients(s *record.Summary) []record.TracedUse {
	stuck := stuckKeys(s)
	uses := slices.SortedStableFunc(slices.Values(s.Heard), func(a, b record.TracedUse) int {
		return cmp.Compare(b.At.Sub(b.From), a.At.Sub(a.From))
	})
	uses = moveToFront(uses, func(u record.TracedUse) bool { return stuck[u.Key] })
	uses = examples(uses, func(u record.TracedUse) topic {
		return topic{groupOf(s, u.Key), strconv.FormatBool(u.Holder)}
	})
	uses = slices.Concat(partition(uses, func(u record.TracedUse) string { return u.Key })...)
	return uses[:min(maxEvents, len(uses))]
}

// tracedClients lists the clients that MONITOR samples showed.
func (r report) tracedClients(s *record.Summary) {
	if len(s.Heard) == 0 {
		return
	}
	r.heading("Sampled holders and waiters")
	r.line("These are from MONITOR samples, so a client may have held or waited for longer. Behind a proxy the address is the proxy's.\n")
	r.table("Lock", "Role", "Address", "Certainty", "First seen", "Last seen", "Client")
	shown := exampleClients(s)
	for _, u := range shown {
		role := "waiter"
		if u.Holder {
			role = "holder of " + r.who(u.Key, "", u.Token)
		}
		about := inMarkdown(shared.ClientNames(u.TracedClient))
		if u.Closed {
			about = strings.TrimPrefix(about+"; connection closed", "; ")
		}
		r.row(keyInMarkdown(u.Key), role, own(text.CleanMax(u.Addr, 60)),
			string(words.Certainty(u.TracedClient)), r.clock(u.From), r.clock(u.At), about)
	}
	r.more(len(shown), len(s.Heard))
	if s.HeardCut {
		r.line("\nFor locks with many clients, the clients observed most briefly are omitted.")
	}
}
