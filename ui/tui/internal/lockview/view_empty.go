package lockview

import (
	"cmp"
	"slices"
	"strings"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/stores"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/filter"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
)

// emptyLines explains in at most h lines why the table has no row, and what to try.
func (v *View) emptyLines(sc *screen.Context, w, h int) []string {
	p := sc.NewPage(w - 4)
	t := sc.Target()
	s := sc.Snap.Scan
	switch {
	case !sc.Loaded:
		p.Text(sc.Strong, sc.WhyIncomplete("Locks"))
	case !v.Filter.Empty() && len(sc.Snap.Locks) > 0:
		v.noMatch(sc, p)
	case v.allEnded(sc) && len(v.Matching) == 0: // short holds may all fall between two refreshes
		p.Text(sc.Plain, "No lock was held at the last refresh.")
	case v.allEnded(sc):
		p.Text(sc.Plain, "No lock is held at the moment.")
	case t.Up() < len(t.Nodes) && sc.MayMissLocks():
		v.unreached(sc, p, h)
	case !t.OnRedis() && s.Passes > 0:
		nothingInStore(sc, p)
	case s.Passes == 0 && words.AllKeys(s):
		p.Text(sc.Strong, "Searching all keys for locks.")
	case s.Passes == 0 && s.Percent > 0 && s.Keys == 0:
		percent := words.Number(s.Percent)
		p.Text(sc.Strong, "Scanning for "+words.Names(s.Match)+": no match in the first "+percent+"% of the keys.")
	case s.Passes == 0 && len(s.Match) > 0:
		p.Text(sc.Strong, "Scanning for locks: "+words.Plural(s.Keys, "key", "keys")+" found so far that "+
			words.Verb(s.Keys, "matches", "match")+" "+words.Names(s.Match)+".")
		p.Text(sc.Dim, "Results appear once every node has been queried.")
	default:
		v.nothingFound(sc, p)
	}

	isScanning := sc.Loaded && s.Passes == 0 && t.Up() > 0
	if isScanning && sc.CanSample {
		p.Text(sc.Plain, words.TraceDuringScan)
	}
	if forms := sc.OtherDatabaseTexts(); len(forms) > 0 && len(sc.Snap.Locks) == 0 {
		here := p.Lines
		p.Lines = nil
		p.Text(sc.Look, "Other databases: "+forms[0]+".")
		p.Gap()
		p.Add(here...)
	}

	putMissingLeadersFirst(sc, p)

	var out []string
	if !sc.Layout.Short() {
		out = append(out, draw.NewLine(w).String())
	}
	out = append(out, draw.Indented(w, p.Lines)...)
	if len(out) > h {
		out = out[:max(0, h)]
	}
	return out
}

// putMissingLeadersFirst reports missing leaders at the top of the page, since an empty table has no panel to do so.
func putMissingLeadersFirst(sc *screen.Context, p *draw.Page) {
	missing := words.MissingLeaders(sc.Snap)
	if len(missing) == 0 {
		return
	}
	here := p.Lines
	p.Lines = nil
	voice := sc.Voice()
	for _, l := range missing {
		p.Text(sc.Strong, voice.MissingLeader(l, sc.Snap.At)+": "+voice.WhyNoLeader(l)+".")
	}
	if missing[0].IsProblem(sc.Snap.At) && len(missing[0].Lapsed) == 0 {
		p.Text(sc.Plain, words.StartLeader)
	}
	p.Gap()
	p.Add(here...)
}

// noMatch explains that no lock passes the filter. If the filter asks for waiters and dlock cannot see them, the text
// must not suggest that no client waits.
func (v *View) noMatch(sc *screen.Context, p *draw.Page) {
	mistake := v.Filter.Unknown(sc.Target().Nodes)
	rest, found := filter.WithoutPresets(v.Filter.Source, "waiting")
	hidden := sc.Counts.HiddenWaiters()
	if found < 0 || hidden == "" || mistake != "" {
		p.Text(sc.Strong, words.Join(": ", "No locks match the filter", mistake)+".")
		p.Text(sc.Plain, "Press esc to clear the filter.")
		return
	}
	p.Text(sc.Strong, "Cannot tell which "+fn.OnlyIf(rest != "", "matching ")+"locks clients wait for: "+hidden+".")
	p.Text(sc.Plain, "Press "+fn.OnlyIf(sc.CanSample, "o to trace the waiters, or ")+"esc to clear the filter.")
}

// allEnded reports, for an empty table, whether locks are in use but all happen to be free at this refresh. The panel
// then stays on the screen, so that the layout does not change until the next hold.
func (v *View) allEnded(sc *screen.Context) bool {
	expectsLocks := len(v.Matching) > 0 || v.Narrator != nil && sc.Snap.Scan.Passes > 0
	return v.Filter.Empty() && expectsLocks && !sc.MayMissLocks()
}

// nothingFound explains that the nodes are reachable and have no lock.
func (v *View) nothingFound(sc *screen.Context, p *draw.Page) {
	s := sc.Snap.Scan
	t := sc.Target()
	what := "no keys match " + words.Names(s.Match)
	if len(s.Match) == 0 {
		what = "none of the requested keys exist"
	} else if s.Keys > 0 {
		what = words.Plural(s.Keys, "key matches ", "keys match ") + words.Names(s.Match) +
			" but " + words.Verb(s.Keys, "is not a lock", "none is a lock")
	}
	switch {
	case words.AllKeys(s):
		p.Text(sc.Strong, "No locks detected.")
	case s.Others > 0 || s.Unsurveyed:
		p.Text(sc.Strong, "No locks match "+words.Names(s.Match)+"; "+words.ShowsOthers(s, "a")+".")
	default:
		p.Text(sc.Strong, "No locks found: "+what+".")
		p.Text(sc.Plain, limitsOfSearch(s))
	}
	p.Text(sc.Weak, fn.OnlyIf(s.Unread > 0, words.Unread(s)+"."))

	where := "on " + words.Plural(t.Up(), "node", "nodes")
	if t.Up() == 1 && len(t.Nodes) == 1 {
		where = "on " + text.CleanMax(t.Nodes[0].Addr, 80)
	}
	scanned := "Scanned all keys " + where
	if s.Outside > 0 || s.Unread > 0 {
		scanned = "Scanned the key names " + where
	}
	if s.Passes > 0 {
		scanned += ", " + words.Plural(s.Passes, "pass", "passes") + " so far"
	}
	if sc.Replay != nil {
		p.Text(sc.Plain, scanned+". Press } for the next event or space to play.")
		return
	}
	p.Text(sc.Plain, scanned+". "+newLocksNote(sc))
	if sc.MayMissLocks() || s.Cut {
		p.Text(sc.Weak, "Some data could not be read, so the list may be incomplete. Press 2 for node status.")
	}

	p.Gap()
	p.Text(sc.Dim, "If you expected locks, check:")
	for _, tip := range v.tips(sc) {
		p.Add(draw.Hanging(draw.NewLine(p.Width).Add(sc.Dim, sc.Glyph.Dot+" "), 2, sc.Plain, tip)...)
	}
}

// limitsOfSearch returns a hint that says which keys were not read or listed, and that pressing a searches all keys. It
// is "" if no keys were left out.
func limitsOfSearch(s inspect.Progress) text.Safe {
	limits := words.OtherNamesUnread(s)
	if s.MorePossible > 0 {
		limits = words.Join("; ", "Not listed: "+words.MorePossible(s), limits)
	}
	if limits == "" {
		return ""
	}
	return limits + ". Press a to search all keys."
}

// tips are what to try when there is no lock where some are expected.
func (v *View) tips(sc *screen.Context) []text.Safe {
	var out []text.Safe
	if words.AllKeys(sc.Snap.Scan) {
		out = append(out, "locks classified as data: use --match 'NAME:*' or \"locks\" in the config file")
	} else {
		s := sc.Snap.Scan
		isOfferedAbove := words.ShowsOthers(s, "a") != "" || limitsOfSearch(s) != ""
		if !isOfferedAbove {
			out = append(out, "other key names: press a to search all keys (same as --all)")
		}
		out = append(out, "another prefix: --match 'NAME:*' (repeatable)")
	}
	if sc.Target().Topology != inspect.Cluster {
		out = append(out, databaseTip(sc))
	}
	for i := range sc.Snap.Findings {
		if f := &sc.Snap.Findings[i]; f.ID == evidence.FindingForbiddenKeys {
			out = append(out, "permissions: "+words.Prose(f.Text))
		}
	}
	deniesCommands := func(n inspect.NodeStatus) bool { return len(n.Denied) > len(n.Removed) }
	if slices.ContainsFunc(sc.Target().Nodes, deniesCommands) {
		out = append(out, "permissions: some commands are denied; press 2 for details")
	}
	return append(out, "recent changes: press r to refresh")
}

// unreached explains that nodes cannot be read. It shows each node's error, and when dlock tries again.
func (v *View) unreached(sc *screen.Context, p *draw.Page, h int) {
	t := sc.Target()
	st := sc.Strong
	if sc.Quorum().HidesAllLocks() {
		st = sc.Alarm
	}
	switch {
	case words.Pending(t):
		p.Text(sc.Strong, "Connecting to "+words.Plural(len(t.Nodes), "node", "nodes")+".")
	case sc.Quorum().OnlyUnreadable():
		p.Text(st, words.Outage(sc.Snap)+", so the state of all locks is unknown.")
	case t.Up() == 0 && len(t.Nodes) == 1:
		p.Text(st, "Cannot read from the server. The state of all locks is unknown.")
	case t.Up() == 0:
		p.Text(st, "No nodes are readable, so the state of all locks is unknown.")
	default:
		p.Text(st, words.Number(t.Up())+" of "+words.Plural(len(t.Nodes), "node", "nodes")+
			" readable (quorum "+words.Number(t.Quorum)+"), so the state of all locks is unknown.")
	}

	p.Gap()
	name := func(n inspect.NodeStatus) text.Safe { return text.CleanMax(n.Name, 40) }
	addr := func(n inspect.NodeStatus) text.Safe { return text.CleanMax(n.Addr, 80) }
	nameW := draw.Widest(t.Nodes, 4, 14, name)
	addrW := draw.Widest(t.Nodes, 8, p.Width/3, addr)
	var advice []text.Safe
	for i, n := range t.Nodes {
		if len(p.Lines) > h-4 && i < len(t.Nodes)-1 {
			p.Text(sc.Dim, "and "+words.Number(len(t.Nodes)-i)+" more; press 2 to see all")
			break
		}
		glyph, st := sc.NodeGlyph(n.State)
		ln := draw.NewLine(p.Width).Add(sc.Plain, sc.Fit(name(n), nameW)+" ").Add(st, glyph+" ")
		ln.Add(sc.Dim, sc.FitMiddle(addr(n), addrW)+"  ")
		if n.Up() || n.State == inspect.NodePending {
			state := text.Safe("connecting")
			if n.Up() {
				state = "reachable"
			}
			p.Add(ln.Add(sc.Plain, state).String())
			continue
		}

		message := cmp.Or(words.Prose(strings.TrimRight(n.Error, ". ")), "no reply")
		retry := fn.OnlyIf(n.State == inspect.NodeDown, screen.RetryText(sc, &n))
		after := fn.OnlyIf(retry != "", "  "+retry)
		room := max(12, ln.Room()-text.Width(after))
		if text.Width(message) > room && len(t.Nodes) <= screen.FewNodes {
			below := draw.Hanging(draw.NewLine(p.Width), nameW+3, sc.Strong, message)
			p.Add(ln.Add(sc.Dim, retry).String())
			p.Add(below[:min(len(below), 3)]...)
		} else {
			p.Add(ln.Add(sc.Strong, sc.Truncate(message, room)).Add(sc.Dim, after).String())
		}
		if a := stageAdvice(t, &n); a != "" && t.OnRedis() && !slices.Contains(advice, a) {
			advice = append(advice, a)
		}
	}

	p.Gap()
	for _, a := range advice {
		p.Text(sc.Plain, a)
	}
	isDenied := slices.ContainsFunc(t.Nodes, func(n inspect.NodeStatus) bool { return n.State == inspect.NodeDenied })
	switch {
	case sc.Replay != nil:
	case isDenied && stores.Of(t.Store).SQL != 0:
		p.Text(sc.Dim, "Press r to retry. dlock does not repeat a rejected password, since that can lock the account.")
	default:
		p.Text(sc.Dim, "Still retrying; press r to retry now.")
	}
	if sc.DefaultServer && !isDenied {
		p.Gap()
		p.Text(sc.Plain, "No server was specified. Press q, then run one of these:")
		p.Add(draw.NewLine(p.Width).Add(sc.Strong, "  dlock HOST:PORT").Add(sc.Plain, "   inspect your Redis").String())
		p.Add(draw.NewLine(p.Width).Add(sc.Strong, "  dlock demo     ").Add(sc.Plain, "   try dlock without a server").String())
	}
}

// stageAdvice says what to check, given the stage at which a connection failed, such as DNS or TLS.
func stageAdvice(t inspect.Target, n *inspect.NodeStatus) text.Safe {
	switch {
	case n.State == inspect.NodeDenied:
		return fn.OnlyIf(words.Remedy(t, n) != "", "Rejected: "+words.Remedy(t, n)+".")
	case n.RepliesLate:
		return "The server is slow or hung. To wait longer for its replies, start dlock with --timeout 5s."
	}
	return connectAdvice[n.Connect]
}

var connectAdvice = [...]text.Safe{
	evidence.ConnectUnknownHost:       "DNS: check that the hostname is correct and resolves on this machine.",
	evidence.ConnectRefused:           "Connection refused: check that the server is running on that port.",
	evidence.ConnectNoResponse:        "No response: check for a firewall, a routing problem or a hung server.",
	evidence.ConnectTunnel:            "Tunnel: check that the --via command connects when you run it in a shell.",
	evidence.ConnectNoTLS:             "TLS: use rediss:// if the server uses TLS, otherwise redis://.",
	evidence.ConnectUntrusted:         "TLS: set the server's CA certificate with --cacert.",
	evidence.ConnectWrongName:         "TLS: the certificate is for another hostname. Connect by that name, or set it with --sni.",
	evidence.ConnectClientCertificate: "TLS: give a client certificate that the server trusts, with --cert and --key.",
	evidence.ConnectClosed: "Check that the server is running and has not reached maxclients, " +
		"and that the URL has rediss:// exactly if the server uses TLS.",
}

// databaseTip is what to try about other databases when no lock is found.
func databaseTip(sc *screen.Context) text.Safe {
	others := words.DatabasesWithKeys(sc.Target())
	switch {
	case sc.CanSwitchDatabase() && others != "":
		return others + ": press b"
	case sc.CanSwitchDatabase():
		return "another database: :db 1, :db 2, and so on"
	}
	return words.Join(": ", "another database: use a URL ending in /1, /2, and so on", others)
}

// newLocksNote returns a sentence that tells the user how soon a newly acquired lock will show up in the table.
func newLocksNote(sc *screen.Context) text.Safe {
	p := sc.Snap.Scan
	switch {
	case p.AsOf.IsZero():
		return "New locks appear on the next refresh if they are still held."
	case p.Tracking && p.Untracked != "":
		named := slices.DeleteFunc(slices.Clone(p.Match), func(glob string) bool {
			return strings.IndexAny(glob, "*?[") == 0
		})
		// Clear these fields in the copy p, or ScanAge would repeat what the sentence below says about the tracked
		// keys.
		p.Tracking = false
		p.Untracked = ""
		return "New keys in " + words.Names(named) + " appear on the next refresh. Other locks appear after a scan: " +
			words.ScanAge(p, sc.Now) + "."
	}
	return "Newer locks may be missing: " + words.ScanAge(p, sc.Now) + "."
}

// searched returns the progress of a snapshot's scan, for display. On stores other than Redis it removes a pattern that
// matches all keys: those stores list their locks directly, so "all keys" would mean nothing there.
func searched(s *inspect.Snapshot) inspect.Progress {
	scan := s.Scan
	if !s.Target.OnRedis() && words.AllKeys(scan) {
		scan.Match = nil
	}
	return scan
}

// nothingInStore explains that a store other than Redis is reachable and has no lock.
func nothingInStore(sc *screen.Context, p *draw.Page) {
	t := sc.Target()
	match := searched(sc.Snap).Match
	hidesLocks := slices.ContainsFunc(sc.Snap.Findings, func(f inspect.NodeFinding) bool {
		return f.ID == evidence.FindingUnlistedLocks
	})
	unread := stores.Of(t.Store).Unread
	none := text.Safe("No locks are held.")
	if hidesLocks || unread != "" {
		none = "No locks were seen."
	}
	if len(match) > 0 {
		none = "No locks match " + words.Names(match) + "."
	}
	p.Text(sc.Strong, none)
	for i := range t.Nodes {
		p.Text(sc.Weak, fn.OnlyIf(t.Nodes[i].Partial != "", "Note: the server "+words.Prose(t.Nodes[i].Partial)+"."))
	}
	p.Text(sc.Plain, stores.Of(t.Store).Scope)
	if unread != "" {
		p.Text(sc.Plain, "Not shown: "+unread+".")
	}
	if found := sc.Snap.Findings; len(found) > 0 && found[0].Severity == inspect.High {
		p.Block(sc.FindingLines(p.Width, &found[0].Finding, ""))
	}
}
