package whocmd

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"dlock/inspect"
	"dlock/inspect/trace"
	"dlock/inspect/who"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

func (p printer) details(l who.Lock) {
	p.Line("%s", p.Paint(output.Bold, p.key(l.DB, l.Key)))
	if l.State.Has(inspect.Data) {
		state := text.Safe("looks like DATA (name, value, TTL)")
		if len(l.Waiters) > 0 {
			state += ", but clients are trying to acquire it as a lock"
		}
		p.Prose("state", state, output.Plain)
	}
	if !p.Sampled() {
		return
	}

	p.holders(l)
	p.waiters(l)
	if l.Acquisitions > 0 {
		var hosts []string
		for _, a := range l.Acquirers[:min(len(l.Acquirers), maxClients)] {
			hosts = append(hosts, fmt.Sprintf("; %d from %s", a.Count, a.Host))
		}
		p.Prose("acquired", safef("%s%s", output.Count(l.Acquisitions, "time"), strings.Join(hosts, "")), output.Plain)
	}
	p.withoutQuorum(l)
	if l.StrayReleases > 0 {
		p.Prose("released", safef("%s with a token that was not stored", output.Count(l.StrayReleases, "attempt")),
			output.Plain)
	}
	p.times("hold", l.Hold)
	p.times("wait", l.Wait)
}

// withoutQuorum explains why the attempts that the traced node has granted are no acquisitions.
func (p printer) withoutQuorum(l who.Lock) {
	if len(l.WithoutQuorum) == 0 {
		return
	}
	var hosts []string
	for _, a := range l.WithoutQuorum[:min(len(l.WithoutQuorum), maxClients)] {
		hosts = append(hosts, fmt.Sprintf("%s from %s", output.Count(a.Count, "attempt"), a.Host))
	}
	p.Prose("failed", safef("%s, which reached too few nodes for a quorum; dlock why names the nodes",
		strings.Join(hosts, " and ")), output.Plain)
}

func (p printer) waiters(l who.Lock) {
	label := "waiters"
	for _, w := range l.Waiters[:min(len(l.Waiters), maxClients)] {
		what := safef("%s, %s", output.Count(w.Count, "waiter"), output.Count(w.Attempts, "attempt"))
		if w.Attempts == 0 {
			what = "blocked until a release"
		}
		if w.Connections > 1 {
			what = "at least " + what + safef(" on %d successive connections", w.Connections)
		}
		if w.IsHolder {
			what += " with the stored token, so the holder itself keeps trying"
		}
		if ago := p.At.Sub(w.Last); ago > 2*time.Second {
			what += ", last seen " + text.Latency(ago) + " ago"
		}
		if w.Connection == who.Closed && w.Connections == 1 {
			what += ", connection closed"
		}
		p.Prose(label, client(w.Client, w.Certainty)+": "+what, output.Plain)
		label = ""
	}
	if more := len(l.Waiters) - maxClients; more > 0 {
		p.Field("", safef("and %d more", more), output.Faint)
	}

	if h, _ := l.Running(); h.Refused.Count > 0 {
		ago := text.Latency(max(0, p.At.Sub(h.Refused.Last)))
		p.Prose(label, words.Refused(h.Refused.Count)+" during this hold, the last "+ago+" ago", output.Plain)
		label = ""
	}
	if n := len(l.Blocked); n > 0 {
		p.Prose(label, safef("possibly %s blocked in BLPOP on an unknown key: %s", output.Count(n, "client"),
			strings.Join(l.Blocked[:min(n, maxClients)], ", ")), output.Plain)
	} else if label != "" && l.AverageWaiters() > 0 {
		p.Field(label, "none seen at the end of the sample", output.Faint)
	} else if label != "" {
		p.Field(label, "none seen", output.Faint)
	}
}

func (p printer) times(label string, t trace.Times) {
	if t.N > 0 {
		p.Field(label, "p50 "+p.span(t.P50)+", max "+p.span(t.Max), output.Plain)
	}
}

var evidenceText = map[who.Evidence]text.Safe{
	who.Acquired: "acquired the lock",
	who.Renewed:  "renewed with the stored token",
	who.Tried:    "tried to acquire with the token that is now stored",
}

func (p printer) holders(l who.Lock) {
	label := "holder"
	for _, h := range l.Holders[:min(len(l.Holders), maxClients)] {
		p.Prose(label, client(h.Client, h.Certainty), output.Bold)
		label = ""
		line := evidenceText[h.Evidence] + " " + text.Latency(max(0, p.At.Sub(h.At))) +
			" ago; connection " + text.Clean(string(h.Connection))
		if p.capture != nil {
			line = evidenceText[h.Evidence] + " " + text.Latency(p.At.Sub(h.At)) + " before the end of the capture"
		}
		switch h.Connection {
		case who.Closed:
			line += ", which does not prove that the holder is gone"
		case who.Open:
			line += " at the last sample"
		}
		p.Prose("", line, output.Plain)
		if slices.ContainsFunc(l.Waiters, func(w who.Waiter) bool { return w.Host() == h.Host() }) {
			p.Prose("", "waiters have the same address: one host, or a proxy", output.Faint)
		}
		if answer, ok := p.answers[holdID{l.Key, h.TokenHash}]; ok {
			p.Prose("", answer.Verdict()+": "+answer.Ground(), output.Plain)
		}
	}

	switch {
	case len(l.Holders) > 0:
	case p.capture != nil && l.State.State == inspect.Expired:
		p.Field(label, "none: the lock was free at the end of the capture", output.Faint)
	case p.capture != nil:
		p.Field(label, "not seen: the capture does not show an acquisition or renewal", output.Faint)
	case l.State.State == inspect.Expired && p.existed[l.Key]:
		p.Prose(label, "none: the lock was held during this run, and was free after the last sample", output.Faint)
	case l.State.State == inspect.Expired:
		p.Field(label, "none: the lock was free after the last sample", output.Faint)
	case len(l.State.Owners) == 0:
		p.Prose(label, "not seen: the lock's token is unknown, so no client can be matched to it; dlock get shows why",
			output.Plain)
	case l.State.Habits.Enqueued:
		p.Prose(label, "not seen: this library acquires the lock when a job is queued, so that client may not be the worker", output.Plain)
	case l.State.Expiry.Never:
		p.Prose(label, "not seen: a lock without a TTL is never renewed, so its holder cannot be identified. "+
			"Search the application logs for its token.", output.Plain)
	default:
		advice := text.Safe("Search the application logs for the token. To identify the next holder:")
		length := "10m"
		if left, known := l.State.Expiry.Remaining(p.At); known && left > 0 && left < 10*time.Minute {
			advice = "To sample until the lock is renewed or expires:"
			length = fmt.Sprintf("%ds", left/time.Second+5)
		}
		p.Prose(label, "not seen: no sampled client acquired or renewed the lock with this token. "+
			"A holder that never renews, or renews with EXPIRE alone, cannot be identified. "+advice, output.Plain)
		options := append([]string{"--for", length}, p.repeated...)
		p.Field("", cmdutil.ShellCommand("who", []string{cmdutil.EscapeGlob(l.Key)}, options...), output.Faint)
	}
	stored := lockdesc.HoldersOf(l.State)
	if hasStoredName(stored) {
		p.Prose("stored", stored.Cell(p.Format()), output.Plain)
	}
}

func client(c who.Client, certainty who.Certainty) text.Safe {
	about := []text.Safe{text.Clean(strings.Replace(string(certainty), string(who.Certain), "confirmed", 1))}
	for _, field := range [][2]string{{"", c.Library}, {"user=", c.User}, {"name=", c.Name}} {
		if field[1] != "" {
			about = append(about, text.Clean(field[0])+text.CleanMax(field[1], maxName))
		}
	}
	return "from " + text.Clean(c.Addr) + " (" + text.Join(about, ", ") + ")"
}
