// Package nodeview is the table of nodes, with a line about one of them.
package nodeview

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/filter"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
)

// View is the table of nodes. Their findings are in the list of findings.
type View struct {
	draw.List[string]
	screen.Filtered
	agree []agreement // parallel to the nodes of the snapshot
}

// agreement counts the held locks for which a node stores the holder's token, another token, or none.
type agreement struct{ held, differ, missing int }

func (v *View) Load(s *inspect.Snapshot, _ time.Time) screen.LoadFunc {
	v.Unfiltered = len(s.Target.Nodes)
	ids := fn.Map(v.listed(s), func(n inspect.NodeStatus) string { return n.Name })
	v.Set(ids)
	return func() func() {
		agree := compareNodes(s)
		return func() { v.agree = agree }
	}
}

// compareNodes counts the locks that the header calls held, so that the numbers of a readable node add up to that.
func compareNodes(s *inspect.Snapshot) []agreement {
	nodes := s.Target.Nodes
	out := make([]agreement, len(nodes))
	for _, l := range s.Locks {
		if !words.IsHeld(l) {
			continue
		}
		for at, c := range l.Copies {
			if s.Target.Topology == inspect.Cluster { // a lock has only the copy of its shard
				at = slices.IndexFunc(nodes, func(n inspect.NodeStatus) bool { return n.Name == c.Node })
			}
			if 0 <= at && at < len(out) {
				out[at].count(c.Answer)
			}
		}
	}
	return out
}

func (a *agreement) count(answer inspect.Answer) {
	switch answer {
	case inspect.AnswerHeld:
		a.held++
	case inspect.AnswerOther:
		a.differ++
	case inspect.AnswerFree:
		a.missing++
	}
}

func (v *View) Resize(l screen.Layout) {
	linesBelow := 5 // a gap, and a failure that may wrap
	if l.Short() {
		linesBelow = 1
	}
	v.SetHeight(max(1, l.Body()-l.Chrome()-1-linesBelow))
}

// listed are the nodes that pass the filter, parallel to IDs.
func (v *View) listed(s *inspect.Snapshot) []inspect.NodeStatus {
	return filter.Keep(v.Filter, s.Target.Nodes, matchNode)
}

// SelectedNode is the node under the cursor.
func (v *View) SelectedNode(s *inspect.Snapshot) (inspect.NodeStatus, bool) {
	return v.Current(v.listed(s))
}

func (v *View) Render(sc *screen.Context) []string {
	w := sc.Layout.Inner()
	p := sc.NewPage(w - 4)
	if !sc.Layout.Short() {
		p.Gap()
	}
	p.Text(v.remark(sc, p.Width))
	out := append(v.table(sc, w), draw.Indented(w, p.Lines)...)

	return sc.Framed(v.title(sc), v.Position(""), out)
}

// title says how many failures a quorum survives, unless the header does.
func (v *View) title(sc *screen.Context) text.Safe {
	const frameWidth = 14 // with the title's own word
	t := sc.Target()
	members, _, _ := words.Members(t)
	count := cmp.Or(members, words.Number(t.Up())+"/"+words.Number(len(t.Nodes))+" up")
	headerHasNodes := sc.Layout.Header == 3 && !sc.Several
	switch {
	case !hasVotes(t), members != "":
	case sc.Quorum().HidesAllLocks(): // the header has the alarm, but not how many nodes must return
		count += ", quorum " + words.Number(t.Quorum)
	case !headerHasNodes:
		room := sc.Layout.Width - frameWidth - text.Width(v.Filter.Title()+v.Position(""))
		count = sc.Truncate(sc.Counts.Margin(sc.Snap), max(room, text.Width(count)))
	}
	return "Nodes[" + count + "]" + v.Filter.Title()
}

func hasVotes(t inspect.Target) bool { return len(t.Nodes) > 1 && t.Topology != inspect.Cluster }

// remark is the one line below the table. It says what is wrong, or else describes the selected node.
func (v *View) remark(sc *screen.Context, w int) (draw.Style, text.Safe) {
	selected, ok := v.SelectedNode(sc.Snap)
	if !ok {
		return sc.Plain, v.NoMatchText(sc, "node")
	}
	failure := v.failure(sc, selected)
	missing := fn.OnlyIf(selected.State != inspect.NodeDenied, missingCommands(&selected)) // its failure has the cause
	switch {
	case sc.NoNewLocks() != "", failure == "" && sc.Quorum().HidesAllLocks():
		return sc.Alarm, words.Join("; ", sc.Counts.Quorum(sc.Snap), failure)
	case failure != "":
		return sc.Plain, words.Join("; ", failure, missing)
	}

	line := words.Join("; ", missing, replicas(&selected))
	withRisk := words.Join("; ", fn.OnlyIf(!hasVotes(sc.Target()), sc.Counts.Quorum(sc.Snap)), line)
	if line == "" || text.Width(withRisk) <= w {
		line = withRisk
	}
	const costWidth = 45 // its real width varies, so it would come and go
	return sc.Plain, words.Join("; ", line, fn.OnlyIf(text.Width(line)+costWidth <= w, refreshCost(&selected)))
}

// failure is that of the selected node, or else of another, or "".
func (v *View) failure(sc *screen.Context, selected inspect.NodeStatus) text.Safe {
	failure := nodeSentence(sc, &selected)
	for _, n := range v.listed(sc.Snap) {
		failure = cmp.Or(failure, nodeSentence(sc, &n))
	}
	return failure
}

// nodeRow is a node with its agreement, which follows later where there are many locks.
type nodeRow struct {
	*inspect.NodeStatus
	agreement
	replied, isCounted bool
}

// nodeColumns are the columns of the table of nodes, for an inner width.
func nodeColumns(sc *screen.Context, w int) []draw.Column[nodeRow] {
	t := sc.Target()
	replicasFrom := 120
	if len(t.Nodes) == 1 || t.Topology == inspect.Cluster {
		replicasFrom = 94
	}
	nameW := draw.Widest(t.Nodes, 4, 14, func(n inspect.NodeStatus) text.Safe { return text.CleanMax(n.Name, 40) })
	count := func(title text.Safe, width int, st draw.Style, of func(nodeRow) int) draw.Column[nodeRow] {
		return draw.Column[nodeRow]{
			Title: title,
			From:  94,
			Hide:  !hasVotes(t),
			Width: width,
			Align: draw.Right,
			Cell: func(n nodeRow) (draw.Style, text.Safe) {
				style := st
				if of(n) == 0 {
					style = sc.Dim
				}
				return sc.CellOr("?", n.isCounted, style, text.Count(of(n)))
			},
		}
	}
	addressWidth := 26
	if w < 70 {
		addressWidth = w - 47 - nameW
	}
	return []draw.Column[nodeRow]{
		{Title: "NODE", Width: nameW, Cell: func(n nodeRow) (draw.Style, text.Safe) {
			return sc.Plain, text.CleanMax(n.Name, 40)
		}},
		{
			Title: "ADDRESS",
			Width: 8,
			Most:  addressWidth,
			Align: draw.Middle,
			Cell: func(n nodeRow) (draw.Style, text.Safe) {
				return sc.Plain, text.CleanMax(n.Addr, 80)
			},
		},
		{Title: "STATE", Width: 9, Cell: func(n nodeRow) (draw.Style, text.Safe) {
			glyph, st := sc.NodeGlyph(n.State)
			return st, glyph + " " + words.NodeState(n.State)
		}},
		{Title: "SINCE", Width: 6, Most: 8, Align: draw.Right, Cell: func(n nodeRow) (draw.Style, text.Safe) {
			return sc.Dim, sc.NodeAge(n.NodeStatus)
		}},
		{Title: "LATENCY", Width: 7, Align: draw.Right, Cell: func(n nodeRow) (draw.Style, text.Safe) {
			return sc.CellOr("-", n.replied, sc.Plain, words.RTT(n.RTT))
		}},
		{Title: "SKEW", Width: 7, Align: draw.Right, Cell: func(n nodeRow) (draw.Style, text.Safe) {
			st := about(sc, n, evidence.FindingClockOffset, evidence.FindingClockJump)
			return sc.CellOr("?", n.replied, st, words.Offset(n.ClockOffset))
		}},
		{Title: "HELD", Width: 6, Align: draw.Right, Cell: func(n nodeRow) (draw.Style, text.Safe) {
			return sc.CellOr("?", n.isCounted, sc.Plain, text.Count(n.held))
		}},
		count("DIFFER", 6, sc.Weak, func(n nodeRow) int { return n.differ }),
		count("MISSING", 7, sc.Weak, func(n nodeRow) int { return n.missing }),
		{Title: "ROLE", From: 94, Width: 7, Cell: func(n nodeRow) (draw.Style, text.Safe) {
			st := about(sc, n, evidence.FindingReplicaVoter, evidence.FindingSameServer, evidence.FindingClusterShard)
			return st, screen.OrUnknown(words.Role(n.Role))
		}},
		{
			Title: "REPLICAS",
			From:  replicasFrom,
			Hide:  !t.OnRedis(),
			Width: 8,
			Align: draw.Right,
			Cell: func(n nodeRow) (draw.Style, text.Safe) {
				st := about(sc, n, evidence.FindingNoReplicas)
				return sc.CellOr("?", n.Replicas.Known, st, words.Number(n.Replicas.Value))
			},
		},
		{
			Title: "LAG",
			From:  replicasFrom,
			Hide:  !t.OnRedis(),
			Width: 6,
			Align: draw.Right,
			Cell: func(n nodeRow) (draw.Style, text.Safe) {
				known := n.ReplicaLag.Known && n.Replicas.Value != 0
				return sc.CellOr("-", known, sc.Plain, text.Duration(n.ReplicaLag.Value))
			},
		},
		{Title: "VERSION", From: 94, Width: 7, Most: 8, Cell: func(n nodeRow) (draw.Style, text.Safe) {
			return about(sc, n, evidence.FindingOldVersion), screen.OrUnknown(n.Version)
		}},
		{
			Title: "EVICTION",
			From:  94,
			Hide:  !t.OnRedis(),
			Width: 8,
			Align: draw.Rest,
			Cell: func(n nodeRow) (draw.Style, text.Safe) {
				return about(sc, n, evidence.FindingEviction, evidence.FindingOutOfMemory), screen.OrUnknown(n.Eviction)
			},
		},
	}
}

// about is the style of what one of these findings about the node is about.
func about(sc *screen.Context, n nodeRow, ids ...string) draw.Style {
	for i := range sc.Snap.Findings {
		if f := &sc.Snap.Findings[i]; slices.Contains(ids, f.ID) && slices.Contains(f.Nodes, n.Name) {
			return sc.Weak
		}
	}
	return sc.Plain
}

func (v *View) table(sc *screen.Context, w int) []string {
	rows := fn.Map(sc.Target().Nodes, func(n inspect.NodeStatus) nodeRow {
		return nodeRow{NodeStatus: &n, replied: n.State != inspect.NodeDown && n.State != inspect.NodePending}
	})
	for i := range min(len(rows), len(v.agree)) {
		rows[i].agreement = v.agree[i]
		rows[i].isCounted = rows[i].Up() && !sc.Quorum().HidesAllLocks() // without one, no lock is known to be held
	}
	rows = filter.Keep(v.Filter, rows, func(t *filter.Term, n *nodeRow) bool { return matchNode(t, n.NodeStatus) })
	t := screen.NewTable(sc, nodeColumns(sc, w))
	t.Apart = true
	shown, cursor := v.Visible(rows)
	return t.Fit(rows).Lines(shown, sc.CursorAt(cursor))
}

// nodeSentence says what is wrong with a node: of one that does not answer, why
// and when it is asked again. It is "" for one that answers.
func nodeSentence(sc *screen.Context, n *inspect.NodeStatus) text.Safe {
	name := text.CleanMax(n.Name, 40)
	switch n.State {
	case inspect.NodeDown:
		s := name + " unreachable for " + sc.NodeAge(n)
		if n.Error != "" {
			s += ": " + words.Prose(n.Error)
		}
		if sc.Replay != nil {
			return s
		}
		canRetrySooner := n.NextTry.IsZero() || n.NextTry.Sub(sc.Now) >= time.Second
		return words.Join("; ", s, screen.RetryText(sc, n), fn.OnlyIf(canRetrySooner, "press r to retry now"))
	case inspect.NodeDenied:
		cause := words.Prose(strings.TrimRight(n.Error, ". "))
		return words.Join("; ", "dlock cannot read "+name+": "+cause, words.Remedy(sc.Target(), n))
	case inspect.NodePending:
		return name + " has not been queried yet"
	}
	if n.Error != "" {
		return name + " replied: " + words.Prose(n.Error)
	}
	return ""
}

// replicas says how many replicas a node has, "" if it has none.
func replicas(n *inspect.NodeStatus) text.Safe {
	if !n.Replicas.Known || n.Replicas.Value < 1 {
		return ""
	}
	s := words.Plural(n.Replicas.Value, "replica of ", "replicas of ") + text.CleanMax(n.Name, 40)
	if n.ReplicaLag.Known {
		lag := text.Bound(n.ReplicaLag.Value)
		s += ", " + words.Verb(n.Replicas.Value, "", "up to ") + lag + " behind"
	}
	return s
}

// missingCommands names the commands that a node rejects, "" if there are none.
func missingCommands(n *inspect.NodeStatus) text.Safe {
	name := text.CleanMax(n.Name, 40)
	switch len(n.Denied) {
	case 0:
		return ""
	case len(n.Removed):
		return name + " lacks " + words.Listed(n.Removed) + ", as is usual on managed Redis; see dlock doctor"
	}
	return words.Listed(n.Denied) + words.Verb(len(n.Denied), " is", " are") +
		" not available on " + name + ", so some details are missing"
}

// refreshCost says what the last refresh has cost a node, "" if that is unknown.
func refreshCost(n *inspect.NodeStatus) text.Safe {
	if n.Commands == 0 {
		return ""
	}
	return words.Plural(n.Commands, "command", "commands") + " per refresh on " + text.CleanMax(n.Name, 40) +
		", in " + text.Latency(n.LookTime)
}

func matchNode(t *filter.Term, n *inspect.NodeStatus) bool {
	state := string(words.NodeState(n.State))
	switch t.Field {
	case "":
		return t.Contains(n.Name, n.Addr, state, n.Role, words.Role(n.Role), n.Version, n.Eviction, n.Error)
	case "node":
		return t.Equals(n.Name)
	case "state":
		return t.Contains(state, string(n.State))
	case "is":
		return strings.HasPrefix("problem", t.Value) && (n.State != inspect.NodeUp || n.Error != "")
	}
	return false
}
