package report

import (
	"cmp"
	"slices"
	"strings"

	"dlock/inspect/record"
	"dlock/ui/text"
	"dlock/ui/words"
)

// shortTracedClients names, for the locks with most waiters, the clients that MONITOR samples showed.
func (r report) shortTracedClients(s *record.Summary, stuck []record.LockSummary) {
	var keys []string
	for _, u := range s.Heard {
		if !u.Holder && u.Certain && !slices.Contains(keys, u.Key) {
			keys = append(keys, u.Key)
		}
	}
	keys = moveToFront(keys, func(key string) bool {
		return slices.ContainsFunc(stuck, func(l record.LockSummary) bool { return l.Key == key })
	})
	for _, key := range firstFew(keys) {
		hosts := func(holder bool) string {
			var all []string
			for _, u := range s.Heard {
				if host := inMarkdown(words.ClientHost(u.HeardClient)); u.Key == key && u.Holder == holder && u.Certain && !slices.Contains(all, host) {
					all = append(all, host)
				}
			}
			if len(all) > maxInOverview {
				all = append(firstFew(all), "and others")
			}
			return cmp.Or(strings.Join(all, ", "), "not confirmed")
		}
		r.line("* **Clients were seen waiting for %s**: %s. Holders: %s", keyInMarkdown(key), hosts(false), hosts(true))
	}
	r.seeBelow(len(keys), "such lock")
}

// tracedClients lists the clients that MONITOR samples showed.
func (r report) tracedClients(s *record.Summary) {
	if len(s.Heard) == 0 {
		return
	}
	r.heading("Sampled holders and waiters")
	r.line("These are from MONITOR samples, so a client may have held or waited for longer. Behind a proxy the address is the proxy's.\n")
	r.table("Lock", "Role", "Address", "Certainty", "First seen", "Last seen", "Client")
	for _, u := range s.Heard[:min(maxEvents, len(s.Heard))] {
		role := "waiter"
		if u.Holder {
			role = "holder of " + r.who("", u.Token)
		}
		about := words.ClientNames(u.HeardClient)
		if u.Closed {
			about = words.Join("; ", about, "connection closed")
		}
		r.row(keyInMarkdown(u.Key), role, inMarkdown(text.CleanMax(u.Addr, 60)),
			string(words.Certainty(u.HeardClient)), r.clock(u.From), r.clock(u.At), inMarkdown(about))
	}
	r.more(maxEvents, len(s.Heard))
	if s.HeardCut {
		r.line("\nFor locks with many clients, the clients observed most briefly are omitted.")
	}
}
