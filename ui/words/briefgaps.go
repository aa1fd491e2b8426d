package words

import (
	"slices"

	"dlock/inspect"
	"dlock/ui/text"
)

// What keeps the brief of a deployment from saying that all is well: locks that dlock has
// not checked, and findings about the nodes.

// nodeWarning takes the place of [NoTrouble] beside a finding of high severity.
const nodeWarning text.Safe = "WARNING"

// gap is a part of the deployment whose locks are not checked.
type gap struct {
	what, do text.Safe
}

// gaps lists where locks are known or likely to be missing.
func (b Briefing) gaps() (all []gap) {
	s := b.Snapshot
	switch {
	case !s.Blind():
	case s.Scan.Cut:
		all = append(all, gap{"the scan stopped early, so locks may be missing", "Use a narrower pattern."})
	case len(s.Scan.Match) > 0 && s.Scan.Passes == 0:
		done := when(s.Scan.Percent > 0, " ("+Number(s.Scan.Percent)+"%)")
		all = append(all, gap{"the first scan is not complete" + done + ", so locks may be missing", "Wait for the scan to finish."})
	default:
		all = append(all, gap{"not all keys have been read, so locks may be missing", "Wait, or press 2 to view nodes."})
	}
	if n, which := otherDatabases(s.Target, func(db inspect.Database) bool { return db.Locks > 0 }); n > 0 {
		do := "Connect to " + which + " too."
		if b.SwitchesDatabase {
			do = "Press b to check " + which + "."
		}
		all = append(all, gap{which + Verb(n, " has", " have") + " unchecked locks" + when(b.SwitchesDatabase, " (press b)"), do})
	}
	return all
}

// unsearched says where locks could be without any sign of them yet, "" if nowhere.
func (b Briefing) unsearched() text.Safe {
	s := b.Snapshot
	if n, which := otherDatabases(s.Target, func(db inspect.Database) bool { return db.Locks == 0 && !db.Scanned }); n > 0 {
		return which + Verb(n, " has", " have") + " not been fully scanned for locks"
	}
	return when(!s.Scan.AsOf.IsZero(), "locks acquired in the last "+Coarse(b.Now, s.Scan.AsOf)+" may be missing")
}

// otherDatabases counts and names the other databases that meet a condition.
func otherDatabases(t inspect.Target, meets func(inspect.Database) bool) (n int, which text.Safe) {
	const named = 3
	for _, db := range t.Databases {
		if meets(db) {
			n, which = n+1, Join(", ", which, Number(db.Number))
		}
	}
	if n > named {
		return n, Number(n) + " other databases"
	}
	return n, Verb(n, "database ", "databases ") + which
}

// addLimits puts gaps and a node finding of high severity into a brief. The first of them
// takes the place of a head that raises no alarm.
func (b Briefing) addLimits(r *Brief) {
	if QuorumLost(b.Snapshot.Target) {
		return
	}
	calm := r.Head.Label == noProblems || r.Head.Label == NoAlarm
	var facts []Fact
	lead := func(head Fact, do text.Safe) {
		if r.Head.Label == NoAlarm {
			r.Facts = append([]Fact{{Label: "unknown", Text: r.Head.Text}}, r.Facts...)
		}
		r.Head, r.Do.Text, r.Do.Short, calm = head, do, "", false
	}
	for _, g := range b.gaps() {
		if calm {
			lead(Fact{Label: NotAllYet, Text: g.what}, g.do)
		} else {
			facts = append(facts, Fact{Label: "note", Text: g.what})
		}
	}
	if found := b.Snapshot.Findings; len(found) > 0 && found[0].Severity == inspect.High {
		said := Prose(found[0].Text)
		f := Fact{Label: "note", Text: said, Short: b.Fitter().Truncate(said, 55)}
		if calm {
			f.Label = nodeWarning
			lead(f, "Press 6 to view findings.")
		} else {
			facts = append(facts, f)
		}
	}
	if where := b.unsearched(); where != "" && r.Head.Label == noProblems {
		lead(Fact{Label: NoAlarm, Text: where}, hangAdvice)
	} else if where != "" && r.Head.Label == NoAlarm {
		facts = append(facts, Fact{Label: "note", Text: where})
	}
	if r.Head.Label == NotAllYet {
		r.Facts = append(facts, r.Facts...)
	} else {
		first := min(1, len(r.Facts)) // it explains the head
		r.Facts = slices.Insert(r.Facts, first, facts...)
	}
}
