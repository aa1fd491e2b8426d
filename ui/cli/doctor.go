package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"dlock/inspect"
	"dlock/ui/document"
	"dlock/ui/option"
	"dlock/ui/text"
	"dlock/ui/words"
)

// doctorOptions are the flags of `dlock doctor`.
type doctorOptions struct {
	probe bool
	acl   string
}

const doctorHelp = `Check the nodes, and the locks on them, for what loses locks: votes that are not
independent, replicas, eviction, restarts and missing persistence, clocks, writes
and scripts that are refused, locks without expiry, split ones, and more. It prints
what each node is, then every finding with its evidence and what to do, worst first.

--probe takes the lock ` + probeResource + `, renews and releases it, and tells how long each
step took. This is the only part that writes: the key lock:` + probeResource + ` is gone within
10s whatever happens, and the counter of fences beside it after some days.

--acl prints the lines for redis-cli that make a user with no more permissions than
it needs, and connects to nothing. Of look the second line may be left out; then
holders are not shown. docs/acl.md says what may be added and what that buys.

Exit codes: 9 found something of high or medium severity; 0 nothing, or of low
severity only; 6 no node answers; 7 no node lets us look; 8 nothing was found, but
some node did not answer.`

const doctorExamples = `  dlock doctor
  dlock doctor --probe
  dlock doctor --all -o json | jq -r '.findings[] | select(.severity == "high") | .text'
  dlock doctor --acl release`

func (p *program) doctorCommand() *cobra.Command {
	var o doctorOptions
	c := &cobra.Command{
		Use:         "doctor [GLOB…] [options]",
		SuggestFor:  []string{"check", "diagnose", "health", "lint", "acl", "ping"},
		Short:       "Check the nodes and the locks on them for what loses locks",
		Long:        doctorHelp,
		Example:     doctorExamples,
		Annotations: traits{formats: "text json"},
		RunE: func(c *cobra.Command, args []string) error {
			if o.acl != "" {
				if len(args) > 0 || o.probe || p.format == "json" {
					return usage("--acl prints permissions and checks nothing; leave out the rest")
				}
				return p.printACL(o.acl)
			}
			if _, err := p.matchArgs(c, args); err != nil {
				return err
			}
			return p.doctor(c.Context(), o)
		},
	}
	f := c.Flags()
	f.BoolVar(&o.probe, "probe", false, "take, renew and release a lock of a name that nobody uses (this writes)")
	f.Var(option.Choice(&o.acl, "", aclRoles()...), "acl", "print the permissions that a user needs to "+string(words.Either(aclRoles()[:3]))+", or of the sentinels")
	return c
}

// ailment is one finding of a diagnosis: about nodes, about a lock, or about the
// probe.
type ailment struct {
	inspect.Finding
	nodes []string
	lock  *inspect.ID
}

func (p *program) doctor(ctx context.Context, o doctorOptions) error {
	if o.probe && p.settings.ReadOnly {
		return exitWith(exitRefused, "--probe takes a lock, which is refused by %s: nothing was sent", p.settings.ReadOnlyBy())
	}
	in, err := p.open(true)
	if err != nil {
		return err
	}
	defer in.close()
	s, err := in.Look(ctx)
	if err := looked(ctx, s, err); err != nil {
		return err
	}
	// Who only looks needs no scripts, so that no other command asks about them.
	s.Findings = append(slices.Clone(s.Findings), in.Scripting(ctx, s.Target)...)
	var pr probeReport // nil if none was asked for
	if o.probe {
		if pr, err = p.probe(ctx); err != nil {
			return err
		}
	}
	found := diagnose(s, pr)
	if p.format == "json" {
		err = document.Write(p.stdout, newDiagnosis(s, found, pr), true)
	} else {
		err = p.printDiagnosis(s, found, pr)
	}
	if err != nil {
		return err
	}
	gap := silent(s)
	if n := trouble(found); n > 0 {
		if gap.code != exitOK {
			p.say("%s", gap.sentence)
		}
		if p.format == "json" {
			return exitWith(exitTrouble, "found %s of high or medium severity", count(n, "problem"))
		}
		return quiet(exitTrouble) // the list has said it
	}
	return gap.err()
}

// diagnose gathers all findings, worst first: those about the nodes before
// those about single locks.
func diagnose(s inspect.Snapshot, pr probeReport) []ailment {
	var out []ailment
	if f, ok := pr.finding(); !ok {
		out = append(out, ailment{Finding: f})
	}
	for _, f := range s.Findings {
		out = append(out, ailment{Finding: f.Finding, nodes: f.Nodes})
	}
	for _, l := range s.Locks {
		for _, f := range l.Findings {
			out = append(out, ailment{Finding: f, lock: &l.ID})
		}
	}
	slices.SortStableFunc(out, func(a, b ailment) int { return a.Severity.Rank() - b.Severity.Rank() })
	return out
}

// trouble counts the findings that make doctor fail: all but those of low severity,
// which are often intended.
func trouble(found []ailment) int {
	n := 0
	for _, a := range found {
		if a.Severity != inspect.Low {
			n++
		}
	}
	return n
}

// alikeMost is how many locks are shown with the same finding before the rest is
// counted.
const alikeMost = 5

func (p *program) printDiagnosis(s inspect.Snapshot, found []ailment, pr probeReport) error {
	pg := p.page(p.stdout)
	pg.table(nodeTable(s))
	for _, n := range s.Target.Nodes {
		if len(n.Denied) > 0 {
			pg.line("%s: not permitted, so what it would tell was not checked: %s", text.Clean(n.Name), text.Clean(strings.Join(n.Denied, " ")))
		}
	}
	if pr != nil {
		pg.line("")
		pr.write(pg)
	}
	for _, group := range alike(found) {
		pg.ailments(group)
	}
	pg.line("\n%s", tallyOf(found, s))
	return pg.print(p.stdout)
}

// alike groups findings that say the same of different nodes or locks. The groups
// are in the order of their first findings.
func alike(found []ailment) [][]ailment {
	type kind struct {
		id, advice string
		severity   inspect.Severity
	}
	var groups [][]ailment
	at := make(map[kind]int)
	for _, a := range found {
		k := kind{a.ID, a.Advice, a.Severity}
		i, ok := at[k]
		if !ok {
			i = len(groups)
			at[k], groups = i, append(groups, nil)
		}
		groups[i] = append(groups[i], a)
	}
	return groups
}

// ailments adds findings that are alike: what they are, where, the evidence of
// each and what to do.
func (pg *page) ailments(group []ailment) {
	first := group[0]
	title := pg.paint(severityStyle(first.Severity), findingTitle(first.Finding))
	if where := first.where(); where != "" && len(group) == 1 {
		title += "  " + pg.paint(bold, where)
	}
	pg.line("\n%s", title)
	for _, a := range group[:min(alikeMost, len(group))] {
		evidence := text.Clean(a.Text)
		if a.lock != nil && len(group) > 1 {
			evidence = a.where() + ": " + evidence
		}
		pg.paragraph(2, evidence)
	}
	if more := len(group) - alikeMost; more > 0 {
		pg.paragraph(2, "and "+words.Number(more)+" more; -o json lists all")
	}
	pg.paragraph(2, text.Clean(first.Advice))
}

func (a ailment) where() text.Safe {
	if a.lock != nil {
		return text.Argument(a.lock.Key)
	}
	return text.Clean(strings.Join(a.nodes, " "))
}

// tallyOf counts the findings and what they were looked for in.
func tallyOf(found []ailment, s inspect.Snapshot) string {
	in := fmt.Sprintf("%s and %s", count(len(s.Target.Nodes), "node"), count(len(s.Locks), "lock"))
	if len(found) == 0 {
		return "nothing found on " + in
	}
	var parts []string
	for _, severity := range []inspect.Severity{inspect.High, inspect.Medium, inspect.Low} {
		n := 0
		for _, a := range found {
			if a.Severity == severity {
				n++
			}
		}
		if n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n, severity))
		}
	}
	return strings.Join(parts, ", ") + " on " + in
}

// nodeTable has a row for each node.
func nodeTable(s inspect.Snapshot) *table {
	t := &table{columns: []column{
		{title: "NODE"}, {title: "ADDRESS", drop: 2}, {title: "STATE"}, {title: "ROLE", drop: 3}, {title: "VERSION", drop: 1},
		{title: "ROUND TRIP", right: true}, {title: "CLOCK", right: true}, {title: "LOCKS", right: true}, {title: "ERROR", least: 12},
	}}
	word := func(s string) text.Safe { return cmp.Or(text.CleanMax(s, 300), "?") }
	for _, n := range s.Target.Nodes {
		st, trouble := plain, cmp.Or(text.CleanMax(n.Error, 300), "-")
		if n.State != inspect.NodeUp {
			st = warning
		}
		t.rows = append(t.rows, []cell{
			{text.Clean(n.Name), plain}, {text.Clean(n.Addr), faint}, {text.Clean(string(n.State)), st}, {word(n.Role), plain}, {word(n.Version), plain},
			{known(n.RTT, text.Latency), plain},
			{known(n.ClockOffset, func(d time.Duration) text.Safe { return text.Clean(fmt.Sprintf("%+dms", d.Milliseconds())) }), plain},
			{known(n.Locks, words.Number), plain}, {trouble, faint},
		})
	}
	return t
}

// jsonDiagnosis is what `doctor -o json` prints.
type jsonDiagnosis struct {
	document.Head
	Complete bool            `json:"complete"`
	Target   document.Target `json:"target"`
	Findings []jsonAilment   `json:"findings"`
	Probe    *jsonProbe      `json:"probe"`
}

// jsonAilment is a finding about nodes (all of them if there are none named),
// or about a lock where Key is not null.
type jsonAilment struct {
	document.Finding
	Nodes []string `json:"nodes"`
	document.Key
}

func newDiagnosis(s inspect.Snapshot, found []ailment, pr probeReport) jsonDiagnosis {
	d := jsonDiagnosis{
		Head: document.HeadAt(s.At), Complete: s.Complete,
		Target: document.TargetOf(s), Findings: make([]jsonAilment, 0, len(found)),
	}
	for _, a := range found {
		one := jsonAilment{Finding: document.FindingOf(a.Finding), Nodes: document.Texts(a.nodes)}
		if a.lock != nil {
			one.Key = document.KeyOf(a.lock.Key)
		}
		d.Findings = append(d.Findings, one)
	}
	if pr != nil {
		d.Probe = pr.json()
	}
	return d
}
