package e2e

import (
	"context"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"text/tabwriter"
	"time"

	"github.com/charmbracelet/x/exp/golden"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/inspect/who"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/internal/words"
	"dlock/ui/tui"
)

const keyspacesLegend = `What each command shows of an application's keys, with no options, on one Redis. Each command is the first to
read the keys, which are five minutes old. No client is running. Another held lock changes no cell.

IS       what the key really is
-        no row
2 HELD   two keys of the group have such a row
WHY      a "row" among its suspects, which have one for a group, or only "named" as still held
--FORCE  a script's release KEY --force "frees" the key, first saves a "copy", or "refuses"

GET and --FORCE are given the first key of a group.
`

// A change to a rule on names or values shows in this test's golden file.
func TestKeyspaces(t *testing.T) {
	t.Parallel()
	tables := make([]string, len(keyspaces))
	var running sync.WaitGroup
	for n, app := range keyspaces {
		running.Go(func() {
			t.Run(app.name, func(t *testing.T) { tables[n] = tableOfKeyspace(t, app) })
		})
	}
	running.Wait()
	if !slices.Contains(tables, "") { // without redis-server, or with -run, some are missing
		golden.RequireEqual(t, keyspacesLegend+strings.Join(tables, ""))
	}
}

func tableOfKeyspace(t *testing.T, app keyspace) string {
	site := harness.NewSite(t, lab.Process, 1)
	otherLock := keyGroup{trulyLock, "lock:checkout:#", 1, storesUUID, time.Hour, "any token under lock: is a lock"}
	withLock := append(slices.Clip(app.groups), otherLock)
	alone := keyspaceSite{site, app.groups}.runCommands()
	beside := keyspaceSite{site, withLock}.runCommands()
	alone.checkAgreement(t)
	beside.checkAgreement(t)
	if alone.table(app.groups) != beside.table(app.groups) {
		t.Errorf("alone:\n%sbeside a held lock:\n%s", alone.table(app.groups), beside.table(app.groups))
	}
	return "\n" + app.name + "\n\n" + beside.table(withLock)
}

// wordsByKey has what one command says of each key that it shows.
type wordsByKey map[string]string

type keyspaceResults struct{ ls, all, get, view, why, force wordsByKey }

func (r keyspaceResults) checkAgreement(t *testing.T) {
	t.Helper()
	for key := range r.ls {
		if r.all[key] == "" {
			t.Errorf("ls --all omits %s, which ls lists", key)
		}
	}
	for key, status := range r.get {
		isListed := r.ls[key] != "" || r.all[key] != "" || r.view[key] != ""
		if isListed && status == "DATA" {
			t.Errorf("get calls %s data, although it is listed", key)
		}
	}
}

func (r keyspaceResults) table(groups []keyGroup) string {
	var out strings.Builder
	table := tabwriter.NewWriter(&out, 0, 0, 2, ' ', 0)
	// The commands' columns have fixed widths, so that a changed cell changes only its line.
	const format = "%s\t%s\t%v\t%s\t%s\t%-9s\t%-11s\t%-7s\t%-9s\t%-5s\t%-7s\t%s\n"
	fmt.Fprintf(table, format, "IS", "KEY", "N", "VALUE", "TTL", "LS", "--ALL", "GET", "VIEW", "WHY", "--FORCE", "RULE")
	for _, g := range groups {
		ttl := "none"
		if g.ttl > 0 {
			ttl = fmt.Sprint(g.ttl.Minutes(), "m")
		}
		keys := g.keys()
		fmt.Fprintf(table, format, g.truth, g.name, g.count, g.content, ttl,
			r.ls.cell(keys), r.all.cell(keys), r.get.cell(keys[:1]),
			r.view.cell(keys), r.why.cell(keys), r.force.cell(keys[:1]), g.rule)
	}
	_ = table.Flush() // a Builder does not fail
	return out.String()
}

func (w wordsByKey) cell(keys []string) string {
	counts := make(map[string]int)
	for _, key := range keys {
		if w[key] != "" {
			counts[w[key]]++
		}
	}
	if len(counts) == 0 {
		return "-"
	}
	if len(keys) == 1 {
		return w[keys[0]]
	}
	var parts []string
	for _, word := range slices.Sorted(maps.Keys(counts)) {
		parts = append(parts, fmt.Sprint(counts[word], " ", word))
	}
	return strings.Join(parts, ", ")
}

// keyspaceSite runs commands on a server that has only these keys.
type keyspaceSite struct {
	*harness.Site
	groups []keyGroup
}

func (s keyspaceSite) runCommands() (r keyspaceResults) {
	r.ls = statusesInTable(s.fresh().onTerminal("ls"))
	r.all = statusesInTable(s.fresh().onTerminal("ls", "--all"))
	r.get = s.fresh().get(r.ls)
	r.view = s.fresh().view()
	r.why = s.fresh().why()
	r.force = s.fresh().force()
	return r
}

// fresh undoes what earlier commands have changed: keys, idle times and saved ages.
func (s keyspaceSite) fresh() keyspaceSite {
	s.State = s.T.TempDir()
	s.Send("FLUSHALL")
	server := s.Database(0)
	for _, g := range s.groups {
		g.write(s.T, server, time.Now())
	}
	return s
}

// isSearched reports whether the search that follows the first pass has ended too.
func isSearched(s inspect.Snapshot) bool { return s.Scan.Passes >= 2 && s.Complete }

func (s keyspaceSite) onTerminal(args ...string) string {
	var out strings.Builder
	p := harness.NewProgram(append(s.Env(), "TERM=xterm", "NO_COLOR=1"), strings.NewReader(""), &out, io.Discard)
	p.Terminal = func(stream any) (int, bool) { return 300, stream == any(&out) }
	deadline := time.Now().Add(labtest.Patience)
	p.AwaitReport = func(r who.Report) bool {
		hasEvidence := r.Polling != nil && isSearched(r.Polling.Last) && harness.TracedIfPossible(r)
		return hasEvidence || time.Now().After(deadline)
	}
	code := p.Main(s.T.Context(), args)
	if code != 0 {
		s.T.Errorf("%v exits with %d:\n%s", args, code, out.String())
	}
	return out.String()
}

// statusesInTable reads the first two columns.
func statusesInTable(table string) wordsByKey {
	statuses := make(wordsByKey)
	_, rows, _ := strings.Cut(table, "\n")
	for _, row := range regexp.MustCompile(`(?m)^(\S+(?: \S+)?)  +(\S+)`).FindAllStringSubmatch(rows, -1) {
		statuses[row[2]] = row[1]
	}
	return statuses
}

// get asks about the listed keys, and the first of each group.
func (s keyspaceSite) get(listed wordsByKey) wordsByKey {
	keys := maps.Clone(listed)
	for _, g := range s.groups {
		keys[g.keys()[0]] = ""
	}
	statuses := make(wordsByKey)
	stateLine := regexp.MustCompile(`(?m)^  state +([A-Z ?-]+)`)
	for key := range keys {
		details := s.onTerminal("get", key)
		state := stateLine.FindStringSubmatch(details)
		if state == nil {
			s.T.Fatalf("get %s shows no state:\n%s", key, details)
		}
		statuses[key] = strings.TrimSpace(state[1])
	}
	return statuses
}

func (s keyspaceSite) view() wordsByKey {
	statuses := make(wordsByKey)
	harness.LiveOn(s.T, s.Site, func(ctx context.Context, _ tui.Config, source tui.Source) error {
		until, stop := harness.SnapshotsOf(s.T, ctx, source)
		defer stop()
		var last inspect.Snapshot
		until("a complete search", func(shown inspect.Snapshot) bool {
			last = shown
			return isSearched(shown)
		})
		for _, l := range last.Locks {
			statuses[l.ID.Key] = string(words.StatusWord(l.Status()))
		}
		return nil
	})
	return statuses
}

func (s keyspaceSite) why() wordsByKey {
	shown := make(wordsByKey)
	answer := s.onTerminal("why", "--for", "1s", "--interval", "100ms")
	for word := range strings.FieldsSeq(answer) {
		shown[strings.TrimRight(word, ",.")] = "named"
	}
	suspects, _, _ := strings.Cut(answer, "Still held")
	for _, row := range regexp.MustCompile(`(?m)^  (\S+)`).FindAllStringSubmatch(suspects, -1) {
		shown[row[1]] = "row"
	}
	return shown
}

func (s keyspaceSite) force() wordsByKey {
	outcomes := make(wordsByKey)
	server := s.Database(0)
	for _, g := range s.groups {
		key := g.keys()[0]
		e := s.Run("release", key, "--force", "--audit", "none")
		switch {
		case server.Exists(s.T.Context(), key).Val() > 0:
			outcomes[key] = "refuses"
		case strings.Contains(e.Err, "A private copy"):
			outcomes[key] = "copy"
		default:
			outcomes[key] = "frees"
		}
	}
	return outcomes
}
