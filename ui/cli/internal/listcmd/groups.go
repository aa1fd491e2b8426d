package listcmd

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/document"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// groupRow is a group with the number of its locks that are held.
type groupRow struct {
	*inspect.Group
	held int
	// onlyFound says that the group is outside the chosen keys.
	onlyFound bool
}

// heldLocks counts the locks of a group that are held, and those of them that only a search has found.
type heldLocks struct{ all, onlyFound int }

func (h heldLocks) plus(other heldLocks) heldLocks {
	return heldLocks{h.all + other.all, h.onlyFound + other.onlyFound}
}

func lsGroups(ctx context.Context, f *cmdutil.Factory, in cmdutil.Connections) error {
	rows := make([][]groupRow, len(in))
	parts, ends := snapshotAll(ctx, f, func(i int) (s inspect.Snapshot, err error) {
		held := make(map[string]heldLocks)
		s, err = in[i].Stream(ctx, func(_ time.Time, locks []*inspect.Lock) error {
			for _, l := range locks {
				if l.State != inspect.Held || !l.IsCertain() {
					continue
				}
				one := heldLocks{all: 1}
				if l.OnlyFound {
					one.onlyFound = 1
				}
				pattern := dialect.GroupOf(l.ID.Key)
				held[pattern] = held[pattern].plus(one)
			}
			return nil
		})
		rows[i] = groupRows(s, held)
		return s, err
	})
	if !slices.Contains(ends, nil) {
		return f.ReportAll(ctx, ends)
	}

	pg := f.NewPage(f.Stdout)
	all := document.Groups{Head: document.HeadAt(parts[0].At), Complete: true, Groups: []document.Group{}}
	for i, d := range f.Deployments() {
		all.Complete = all.Complete && parts[i].Complete
		if ends[i] != nil {
			continue
		}
		ends[i] = cmdutil.CompletenessOf(parts[i].Snapshot).Err()
		for _, r := range rows[i] {
			g := document.GroupOf(d.Deployment, r.Group, r.held)
			if r.onlyFound {
				all.Others = append(all.Others, g)
			} else {
				all.Groups = append(all.Groups, g)
			}
		}
		pg.DeploymentHeading(d.Deployment)
		if len(rows[i]) > 0 {
			pg.Table(groupTable(rows[i], parts[i].Interval, pg.ASCII))
		}
		if len(parts[i].Groups) == 0 {
			d.Warnf("no holds are counted yet: the live view, watch and export gather them, and keep them in their recordings")
		}
	}
	return cmp.Or(printGroups(f, pg, all), f.ReportAll(ctx, ends))
}

func printGroups(f *cmdutil.Factory, table *output.Page, all document.Groups) (err error) {
	switch f.Format {
	case "json":
		return document.Write(f.Stdout, all, true)
	case "jsonl":
		for _, g := range all.Groups {
			err = cmp.Or(err, document.Write(f.Stdout, g, false))
		}
		for _, g := range all.Others {
			err = cmp.Or(err, document.Write(f.Stdout, document.OtherGroup{Group: g}, false))
		}
		return err
	}
	return table.Print(f.Stdout)
}

// groupRows lists the groups that have a held lock or match the scan's globs, and all after a search of other names.
// held counts by pattern.
func groupRows(s inspect.Snapshot, held map[string]heldLocks) (rows []groupRow) {
	groups := s.Groups.Including(slices.Collect(maps.Keys(held)))
	counts := make(map[*inspect.Group]heldLocks)
	for pattern, n := range held {
		g := groups.Of(pattern)
		counts[g] = counts[g].plus(n)
	}
	for _, g := range groups {
		switch n := counts[g]; {
		case n.all > 0:
			rows = append(rows, groupRow{g, n.all, n.onlyFound == n.all})
		case s.Scan.Chosen != nil || cmdutil.MatchesGlobs(s.Scan.Match, g.Pattern):
			rows = append(rows, groupRow{g, 0, s.Scan.OnlyFound(g.Pattern)})
		}
	}
	return rows
}

// groupTable marks P50 and RATE as bounds, since polling misses short holds.
func groupTable(rows []groupRow, interval time.Duration, ascii bool) *output.Table {
	var atLeast, atMost text.Safe = "≥", "≤"
	if ascii {
		atLeast = ">="
		atMost = "<="
	}

	t := &output.Table{Columns: []output.Column{{Title: "GROUP", MinWidth: 20, CutMiddle: true}}}
	for _, c := range []struct {
		title     text.Safe
		dropOrder int
	}{
		{"HELD", 0}, {"HOLDS", 0}, {"RELEASED", 0}, {"EXPIRED", 0}, {"LOST", 2}, {"UNKNOWN", 2},
		{"P50", 0}, {"MAX", 3}, {"TTL", 0}, {"RATE", 1},
	} {
		t.Columns = append(t.Columns, output.Column{Title: c.title, AlignRight: true, DropOrder: c.dropOrder})
	}

	duration := func(mark text.Safe, d time.Duration) text.Safe {
		if d == 0 {
			return "?"
		}
		return mark + text.Duration(d)
	}
	for _, r := range rows {
		rate := text.Safe("?")
		if perSecond, known := r.Rate(); known {
			rate = atLeast + words.Rate(perSecond)
		}
		var cells []output.Cell
		for _, s := range []text.Safe{
			text.Clean(r.Pattern), text.Count(r.held), text.Count(r.Holds()), text.Count(r.Released),
			text.Count(r.Expired), text.Count(r.Lost), text.Count(r.Unknown),
			duration(atMost, words.MedianBound(r.Group, interval)),
			duration("", r.Max), duration("", words.GroupTTL(r.Group)), rate,
		} {
			cells = append(cells, output.Cell{Text: s})
		}
		t.Rows = append(t.Rows, cells)
	}
	return t
}
