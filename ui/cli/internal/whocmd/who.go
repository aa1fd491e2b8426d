// Package whocmd implements dlock who, which reports the holders, waiters and bugs of Redis locks.
package whocmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/trace"
	"dlock/inspect/who"
	"dlock/lockcore/node"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/diagnosis"
	"dlock/ui/internal/document"
	"dlock/ui/internal/holder"
	"dlock/ui/internal/option"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

const whoHelp = `Identify the clients that hold or wait for Redis locks, by address, and find
lock bugs.

Without a KEY, GLOB, --match or --prefix, dlock finds locks by their names and
by how clients use them. It sorts them by their average number of waiters. For a
KEY, it also lists the latest holds.

It samples with MONITOR for 1s, and continues while it expects a renewal or a
waiter. Use --for 15s if waiters retry less than once a second. Ctrl+C prints
the results so far. To protect the server, each sample is limited in duration
and size. On Redlock it samples one node at a time, and stays on a node where
another client runs MONITOR. A lock's value may be shown and saved as its
holder's name; other values are not.

A holder is reported as confirmed, likely or not seen. A client that acquired
the lock before the sample is not seen if it never renews, or renews with EXPIRE
alone. To identify the next holder, sample for longer with --for.

To find bugs, leave it running with --for. It then also polls the locks, which
needs no MONITOR, and prints incidents as it finds them. At the start it names a
file that keeps a copy of the output.

--fail-on takes these findings, or "high" for the first nine:
%s
The schema of -o json is docs/who.schema.json.

Exit codes:
  1  the capture cannot be read
  4  the KEY does not exist, and was not seen to be held or used as a lock
  6  no node reachable, or a run without --for cannot reach the KEY's primary
  7  no node readable; or MONITOR is denied, disabled or unsafe, in which case
     --for still prints what polling showed
  8  --for was cut short or has gaps that could hide a bug, some locks' servers
     could not be sampled, or the capture is damaged or was not read to its end
  9  a finding of --fail-on was reported

See docs/job-ran-twice.md.`

const whoExamples = `  dlock who
  dlock who lock:invoices
  dlock who 'lock:stock:*' --for 24h
  dlock who lock:invoices -o json | jq -r '.locks[].holders[].host'
  dlock who --from monitor.log --fail-on high`

type options struct {
	duration           time.Duration
	force, checkHolder bool
	from               string
	failOn             []string
	budget             int64
}

// NewCmdWho returns dlock who.
func NewCmdWho(f *cmdutil.Factory) *cobra.Command {
	var o options
	bugs := ""
	for _, id := range who.FindingIDs() {
		bugs += fmt.Sprintf("  %-18s %s\n", id, meaningOf(evidence.KindOf(id)))
	}
	c := &cobra.Command{
		Use:               "who [KEY|GLOB…] [options]",
		SuggestFor:        []string{"holder", "holders", "waiters", "profile", "hot"},
		Short:             "Identify holders and waiters by address, and find lock bugs",
		Long:              fmt.Sprintf(whoHelp, bugs),
		Example:           whoExamples,
		Annotations:       cmdutil.Traits{cmdutil.TraitFormats: "text json", cmdutil.TraitCapture: "yes"},
		ValidArgsFunction: f.CompleteKeys,
		RunE: func(c *cobra.Command, args []string) error {
			globs, err := f.KeyOrGlobArgs(c, args)
			if err != nil {
				return err
			}
			if o.from != "" {
				return runCapture(c, f, o, globs)
			}
			return run(c.Context(), f, o, globs)
		},
	}

	flags := c.Flags()
	flags.Var(option.Duration(&o.duration, 0, 100*time.Millisecond), "for",
		"how long to poll and sample (default: only sample, for up to 32s)")
	flags.BoolVar(&o.force, "force", false,
		"sample even if that may harm the server, such as a busy one or one near maxmemory")
	flags.BoolVar(&o.checkHolder, "check-holder", false, "run --holder-command for each confirmed holder")
	flags.Var(option.OneFileName(&o.from), "from",
		"read the output of redis-cli monitor from this file, or - for stdin")
	flags.Var(option.Words(&o.failOn, append(who.FindingIDs(), string(inspect.High))), "fail-on",
		"exit with code 9 on any of these findings")
	flags.Var(option.Size(&o.budget, who.DefaultBudget, who.DefaultBudget), "sample-budget",
		"MONITOR output per second and server; more covers more time, and costs the server more")
	return c
}

// meaningOf fits a line of the help. Only a lock bug's Help does; that of a stuck lock is written for the manual.
func meaningOf(kind evidence.FindingKind) string {
	if kind.Is(evidence.LockBug) {
		return kind.Help
	}
	return strings.ToLower(kind.Title)
}

type result struct {
	who.Report
	span
	log     string   // the file that has a copy of the output, or ""
	named   []string // the keys that were given in full
	answers map[holdID]holder.Answer
	capture *trace.Stats // nil for samples
	damaged bool         // the capture lacks commands
	forced  bool         // by --force
	// existed has the named keys that some read has found, unless as data. A hold can end without any
	// command for a sample to show.
	existed map[string]bool
}

func (r *result) markExisting(locks ...*inspect.Lock) {
	for _, l := range locks {
		if cmdutil.IsStored(l) && !l.Has(inspect.Data) && slices.Contains(r.named, l.ID.Key) {
			r.existed[l.ID.Key] = true
		}
	}
}

func (r *result) markReported(latest who.Report) {
	for _, l := range latest.Locks {
		r.markExisting(l.State)
	}
}

// print leaves a failure in j.outputErr.
func (r *result) print(j *runLog, complete bool) {
	if n := mute(j.Factory, &r.Report); n > 0 {
		j.Warnf("--mute hides %s", output.Count(n, "unconfirmed finding"))
	}
	repeated := j.Settings.Repeated()
	if r.forced {
		repeated = append([]string{"--force"}, repeated...)
	}
	summary := func(page *output.Page) { printer{page, *r, repeated}.summary(j.Settings.Look.Match) }
	if j.Format != "json" {
		j.show(summary)
		return
	}
	j.keep(summary)
	j.outputErr = document.Write(j.Stdout, newDocument(*r, j.Settings.Secrets(), complete && r.cutShort == nil), true)
}

// mute drops the unconfirmed findings that --mute expects, and returns their number.
func mute(f *cmdutil.Factory, r *who.Report) int {
	all := len(r.Findings)
	muted := func(found trace.Finding) bool {
		return found.Confidence < trace.Confirmed && dialect.MatchesAny(f.Settings.Mute, found.Key)
	}
	r.Findings = slices.DeleteFunc(slices.Clone(r.Findings), muted)
	r.Incidents = slices.DeleteFunc(slices.Clone(r.Incidents), func(in *who.Incident) bool { return muted(in.Finding) })
	return all - len(r.Findings)
}

// missing returns the named keys that are no locks.
func (r result) missing() []string {
	return slices.DeleteFunc(slices.Clone(r.named), func(key string) bool {
		_, found := r.Lock(key)
		return found || slices.ContainsFunc(r.Findings, func(f trace.Finding) bool { return f.Key == key })
	})
}

// exit ends with code, unless a finding of --fail-on was reported.
func (r result) exit(f *runLog, o options, code int) error {
	if r.Truncated {
		f.Warnf("there were more locks than dlock keeps, so finished and uncontended ones were dropped; specify a KEY or a narrower GLOB for those")
	}
	if r.MoreFindings {
		f.Warnf("there were findings on so many locks that some may be missing; specify a KEY or a narrower GLOB to check the other locks")
	}

	var found []string
	for _, finding := range r.Findings {
		fails := slices.Contains(o.failOn, finding.ID) || slices.Contains(o.failOn, finding.Severity)
		if fails && !slices.Contains(found, finding.ID) {
			found = append(found, finding.ID)
		}
	}
	if len(found) > 0 {
		return exit.Errorf(exit.Trouble, "found %s", strings.Join(found, ", "))
	}
	if len(o.failOn) > 0 && code == exit.OK && len(r.Locks)+len(r.Findings) == 0 {
		f.Warnf("no lock was seen, so --fail-on checked nothing; specify a KEY to exit with code 4 if it is not used")
	}
	return exit.Silent(code)
}

type holdID struct{ key, tokenHash string }

// open connects, and returns the globs with the names of existing keys escaped.
func open(ctx context.Context, f *cmdutil.Factory, globs []string) (*cmdutil.Connection, []string, error) {
	f.SetTraceScope()
	in, err := f.OpenObserved()
	if err != nil {
		return nil, nil, err
	}
	escaped := f.EscapeKeys(ctx, in, globs)
	if err := cmdutil.CheckGlobs(escaped); err != nil {
		in.Close()
		return nil, nil, err
	}
	if !slices.Equal(escaped, globs) {
		in.Close() // its scope is the globs
		f.Settings.Look.Match = escaped
		in, err = f.OpenObserved()
	}
	return in, escaped, err
}

func run(ctx context.Context, f *cmdutil.Factory, o options, globs []string) error {
	if o.checkHolder && f.Settings.Holder == nil {
		return exit.Usagef("--check-holder needs --holder-command, or holder_command in the profile")
	}
	in, globs, err := open(ctx, f, globs)
	if err != nil {
		return err
	}
	defer in.Close()
	session, forbidden := f.NewWhoSession(in)
	if forbidden != nil && len(in.Nodes) == 0 {
		return forbidden
	}

	request, named := f.WhoRequest(globs)
	request.Force = o.force
	request.Budget = o.budget
	j := &runLog{Factory: f}
	defer j.closeLog()
	r := result{named: named, forced: o.force, span: span{planned: o.duration}, existed: make(map[string]bool)}
	switch {
	case o.duration > 0:
		err = r.follow(ctx, j, in, request)
	case forbidden != nil:
		err = exit.Errorf(exit.Refused, "%s; %s", forbidden, withoutSamples)
	default:
		r.Report, err = r.sample(ctx, f, in, session, request)
		r.cutShort = context.Cause(ctx)
	}
	if err != nil {
		return err
	}

	r.Locks = slices.DeleteFunc(slices.Clone(r.Locks), r.unused)
	if o.checkHolder {
		r.answers = checkHolders(ctx, f, r.Locks)
	}
	r.print(j, !incomplete(r) && !r.lacksTime())
	end := r.exit(j, o, conclude(ctx, j, in, r))
	if r.planned > 0 {
		j.show(r.lastLine)
	} else if r.cutShort != nil {
		j.Warnf("cut short (%s), so holders and waiters may be missing", r.cutShort)
	}
	if len(o.failOn) == 0 {
		isName := func(glob string) bool { return slices.Contains(r.named, glob) } // conclude has a hint for those
		f.WarnIfAny(f.PrefixHint(ctx, in, "who", slices.DeleteFunc(f.UnseenGlobs(r.Report), isName)))
	}
	return cmp.Or(j.outputErr, end)
}

const (
	withoutMonitor = "--for 1h finds expired and lost locks by polling"
	withoutSamples = withoutMonitor + ", and --from reads a saved capture"
)

// sample is dlock who without --for.
func (r *result) sample(
	ctx context.Context, f *cmdutil.Factory, in *cmdutil.Connection, session *who.Session, request who.Request,
) (who.Report, error) {
	status := f.NewStatusLine()
	defer status.Clear()
	status.Show("Finding locks")
	request, existing, err := plan(ctx, f, in, request)
	if err != nil {
		return who.Report{}, err
	}
	r.markExisting(existing...)

	status.Show("Sampling")
	report, err := session.Sample(ctx, request, func(latest who.Report) {
		r.markReported(latest)
		status.Show(progress(latest, who.MaxPatience))
	})
	switch refusal, isRefusal := errors.AsType[*who.Refusal](err); {
	case isRefusal && refusal.Cause == who.NoMonitor && !report.Sampled():
		return report, exit.Errorf(exit.Refused, "%s; %s", err, withoutMonitor)
	case isRefusal && !report.Sampled():
		return report, exit.Errorf(exit.Refused, "%s; %s", samplingError(err), withoutSamples)
	case err != nil && !refused(report): // what was sampled before a refusal is printed
		return report, samplingError(err)
	case !report.Sampled():
		unsampled := exit.Errorf(exit.Incomplete, "no sample was taken in %s; --for samples longer",
			text.Duration(who.MaxPatience))
		return report, cmp.Or[error](ctx.Err(), unsampled)
	}
	return session.Conclude(report), nil
}

// plan reads the locks that exist now. Keys that are given in full need no scan.
func plan(
	ctx context.Context, f *cmdutil.Factory, in *cmdutil.Connection, r who.Request,
) (who.Request, []*inspect.Lock, error) {
	if !r.Retried {
		s, err := in.Get(ctx, r.Keys...)
		return r, s.Locks, cmdutil.SnapshotError(ctx, s, err)
	}
	// A scan of millions of keys must not delay the result: samples show the locks in use anyway.
	const scanTime = 3 * time.Second
	scanning, cancel := context.WithTimeout(ctx, scanTime)
	defer cancel()
	s, err := in.Look(scanning)
	if scanning.Err() != nil && ctx.Err() == nil {
		f.Warnf("the scan was stopped after %s, so locks that no client is using may be missing; name such a lock to include it",
			text.Duration(scanTime))
	} else if err := cmdutil.SnapshotError(ctx, s, err); err != nil {
		return r, nil, err
	}
	if others := words.ShowsOthers(s.Scan, "--all"); len(s.Locks) == 0 && others != "" {
		f.Warnf("%s", others)
	}
	if len(s.Locks) == 0 && s.Scan.Others == 0 {
		f.WarnOtherDatabases(s.Target)
	}

	named := len(r.Keys)
	for _, l := range s.Locks {
		if l.Companion == nil && l.State != inspect.Expired && !slices.Contains(r.Keys[:named], l.ID.Key) {
			r.Keys = append(r.Keys, l.ID.Key)
		}
	}
	return r, s.Locks, nil
}

// unused reports whether nothing shows that a key was a lock during the run.
func (r result) unused(l who.Lock) bool {
	uses := l.Acquisitions + l.FailedAttempts + l.StrayReleases + len(l.Waiters) + len(l.Holds)
	return l.State.State == inspect.Expired && !r.existed[l.Key] && uses == 0
}

func samplingError(err error) error {
	refusal, ok := errors.AsType[*who.Refusal](err)
	switch {
	case !ok:
		return exit.Errorf(exit.NoNode, "%s", err)
	case refusal.Cause.YieldsToForce():
		return exit.Errorf(exit.Refused, "%s; --force samples it anyway", err)
	}
	return exit.Errorf(exit.Refused, "%s", err)
}

// refused reports whether sampling has stopped because no server may be sampled.
func refused(r who.Report) bool {
	return !slices.ContainsFunc(r.CurrentServers(), func(s who.Server) bool {
		_, ok := errors.AsType[*who.Refusal](s.Err)
		return !ok
	})
}

// incomplete reports whether a server's locks are missing. Redlock nodes replace each other.
func incomplete(r result) bool {
	failed := func(s who.Server) bool { return s.Err != nil || s.LoneShard }
	servers := r.CurrentServers()
	if slices.ContainsFunc(servers, func(s who.Server) bool { return s.Shard }) {
		return !r.Sampled() || slices.ContainsFunc(servers, failed)
	}
	return !slices.ContainsFunc(servers, func(s who.Server) bool { return s.Samples > 0 && !failed(s) })
}

// conclude warns of what is missing, and returns the exit code.
func conclude(ctx context.Context, f *runLog, in *cmdutil.Connection, r result) int {
	if len(r.Servers) == 0 && r.Err != nil {
		f.Warnf("%s", r.Err)
	}
	for _, s := range r.Servers {
		if s.Err != nil {
			f.Warnf("%s", samplingError(fmt.Errorf("cannot sample %s: %w", s.Addr, s.Err)))
		}
		if !s.Stall.To.IsZero() {
			f.Warnf("%s", diagnosis.StallNotice(s))
		}
		if s.LoneShard && !s.Replaced {
			f.Warnf("%s is one shard of a cluster whose announced addresses are unknown or unreachable, so other locks are missing; "+
				evidence.ReachOtherShards,
				s.Addr)
		}
		if s.ClientsErr != nil {
			f.Warnf("CLIENT LIST failed on %s, so users and libraries are unknown: %s",
				s.Addr, node.Explain(s.ClientsErr))
		}
		if s.ReadErr != nil {
			f.Warnf("cannot read all expiries on %s, so holders and bugs may be missed: %s", s.Addr, s.ReadErr)
		}
	}
	if len(r.Skipped) > 0 {
		f.Warnf("skipped %s while another client ran MONITOR on %s, since that can stall a quorum if it runs on several nodes",
			words.Listed(r.Skipped), words.Listed(r.Monitored))
	}
	if r.Polling != nil && r.Polling.Denied > 0 {
		f.Warnf("some locks could not be read because the ACL denied their keys; grant this user access, or use a glob that excludes them")
	}
	for _, g := range r.gaps()[:min(len(r.gaps()), maxRows)] {
		f.Warnf("%s changed hands after a gap from %s to %s that outlasted its TTL; its holder may have lost it, so check that holder's log",
			text.Argument(g.Key), g.From.Format(time.TimeOnly), g.To.Format(time.TimeOnly))
	}

	if refused(r.Report) && (len(r.Servers) > 0 || f.WhyNoMonitor() != "") {
		return exit.Refused
	}
	if incomplete(r) || r.lacksTime() {
		return exit.Incomplete
	}

	code := exit.OK
	missing := r.missing()
	matches, _ := f.MatchNames(ctx, in, inspect.Snapshot{}, missing)
	for _, key := range missing {
		hint := ""
		if len(matches[key]) > 0 {
			hint = " (" + matches.Hint(key) + ")"
		}
		f.Warnf("no such lock, and no client used it as a lock during the sample: %s%s", text.Argument(key), hint)
		code = exit.NotThere
	}
	return code
}

// checkHolders runs the holder command for the holders that are certain.
func checkHolders(ctx context.Context, f *cmdutil.Factory, locks []who.Lock) map[holdID]holder.Answer {
	var holds []holder.Hold
	for _, l := range locks {
		for _, h := range l.Holders {
			i := slices.IndexFunc(l.State.Owners, func(o inspect.Owner) bool {
				return trace.TokenHash(o.Token) == h.TokenHash
			})
			if i >= 0 && h.Certainty == who.Certain {
				holds = append(holds, holder.Hold{
					ID:      l.State.ID,
					Library: l.State.Library,
					Owner:   l.State.Owners[i],
					Addr:    h.Host(),
				})
			}
		}
	}

	answers := make(map[holdID]holder.Answer)
	f.Settings.Terminal.Offer(ctx, func() bool {
		for i, a := range f.Settings.Holder.Ask(ctx, holds, f.Now) {
			a.Said = f.Settings.Secrets().Redact(a.Said)
			answers[holdID{holds[i].ID.Key, trace.TokenHash(holds[i].Owner.Token)}] = a
		}
		return false
	})
	return answers
}

func progress(r who.Report, limit time.Duration) string {
	var held, named, waiters int
	for _, l := range r.Locks {
		_, n := l.Waiting()
		waiters += n
		if cmdutil.IsStored(l.State) {
			held++
			named += min(1, len(l.Holders))
		}
	}
	activity := "Sampling"
	if r.Err != nil {
		activity = "Polling"
	}
	return fmt.Sprintf("%s, %s of up to %s: %d of %s, %s, %s. Ctrl+C stops.",
		activity, text.Duration(r.At.Sub(r.Began).Truncate(time.Second)), text.Duration(limit), named,
		output.Count(held, "holder"), output.Count(waiters, "waiter"), output.Count(len(notWithdrawn(r)), "incident"))
}
