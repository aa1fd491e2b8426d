// Package whycmd implements dlock why, which says what is stuck and what to do next.
//
// It has no rules of its own. It polls and traces as dlock who --for does, and presents the verdicts of
// package inspect: survey.go selects them and decides when to stop, verdict.go, evidence.go and next.go word
// the answer about one lock, and print.go and json.go write the result.
package whycmd

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"dlock/inspect/dialect"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/cli/internal/output"
	"dlock/ui/document"
	"dlock/ui/internal/who"
	"dlock/ui/option"
	"dlock/ui/text"
)

const whyHelp = `Find out why work is stuck, and what to do next. dlock finds the locks under any
name, polls them, and traces their clients with MONITOR where that is allowed
and safe. It only reads, and answers within 15s, or sooner if the evidence is
clear.

Without a KEY it lists the problems, the most harmful first. With a KEY it gives
a verdict on that lock, the evidence, and the next command. It never suggests a
release while it sees that the holder is alive.

--for looks longer, for clients that retry less than every few seconds, and for
holds that are too young to judge. Ctrl+C prints the answer so far.

-o json has "findings" as "dlock doctor" does; the schema is docs/why.schema.json.

Exit codes:
  0  no problem was seen
  6  no node reachable
  7  no node readable
  8  no problem was seen, but some nodes or keys were not read, or after Ctrl+C
  9  a problem was found`

const whyExamples = `  dlock why --node redis://10.0.0.1:6379
  dlock why lock:invoices
  dlock why 'lock:orders:*' --for 2m
  dlock why -o json | jq -r '.findings[].key'`

// defaultLimit leaves time to connect and to evaluate the last sample.
const defaultLimit = 14200 * time.Millisecond

// NewCmdWhy returns dlock why.
func NewCmdWhy(f *cmdutil.Factory) *cobra.Command {
	var duration time.Duration
	c := &cobra.Command{
		Use:               "why [KEY|GLOB] [options]",
		SuggestFor:        []string{"stuck", "explain", "debug", "blocked", "triage"},
		Short:             "Say what is stuck, why, and what to do next",
		Long:              whyHelp,
		Example:           whyExamples,
		Annotations:       cmdutil.Traits{cmdutil.TraitFormats: "text json"},
		ValidArgsFunction: f.CompleteKeys,
		RunE: func(c *cobra.Command, args []string) error {
			globs, err := cmdutil.KeyArgs(c, args)
			if err != nil {
				return err
			}
			if len(globs) > 1 {
				return exit.Usagef("why takes one KEY or GLOB; put a glob in quotes, or leave it out to check all locks")
			}
			if len(globs) == 1 && !isGlob(globs[0]) {
				return run(c.Context(), f, selectKey(f, globs[0]), duration)
			}
			globs, err = f.MatchArgs(c, args)
			if err != nil {
				return err
			}
			f.EnableDiscovery()
			request, _ := f.WhoRequest(globs)
			return run(c.Context(), f, request, duration)
		},
	}
	c.Flags().Var(option.Duration(&duration, 0, time.Second), "for", "how long to look (default: until the evidence is clear, at most 15s)")
	return c
}

// isGlob takes brackets and backslashes for part of a key, as in job:sync[eu] or a PHP class name.
func isGlob(arg string) bool { return strings.ContainsAny(arg, "*?") }

// selectKey sets the scope of the scan for one key, and returns that of the trace. That is all locks too:
// the others of its group show what is usual, and its holder may wait for any of them.
func selectKey(f *cmdutil.Factory, key string) who.Request {
	f.EnableDiscovery()
	request, _ := f.WhoRequest(nil)
	request.Keys = []string{key}
	// The exact name is read in each poll. A glob makes a lock of a token under any name, as the user expects here.
	exact := cmdutil.EscapeGlob(key)
	f.Settings.Look.Match = append(f.Settings.Globs(), exact)
	if !dialect.NamedLikeData(key) {
		f.Settings.Look.Match = append(f.Settings.Look.Match, exact+"*")
	}
	return request
}

func run(ctx context.Context, f *cmdutil.Factory, request who.Request, duration time.Duration) error {
	f.Settings.Look.OtherDatabases = true
	in, err := f.OpenObserved()
	if err != nil {
		return err
	}
	defer in.Close()
	status, limit := f.NewStatusLine(), cmp.Or(duration, defaultLimit)
	status.Show("Connecting")
	report, err := f.Observe(ctx, in, cmdutil.Observation{
		Request: request, Named: request.Keys, Limit: limit, Interval: 250 * time.Millisecond,
		Update: func(latest who.Report) (bool, error) {
			s := newSurvey(f, in, latest, request.Keys)
			status.Show(s.progress(limit))
			return duration == 0 && s.isClear(), nil
		},
	})
	status.Clear()
	if err != nil || report.Polling == nil {
		return cmp.Or(err, ctx.Err())
	}
	s := newSurvey(f, in, report, request.Keys)
	s.interrupted = ctx.Err() != nil
	if s.Target.Up() == 0 {
		return cmdutil.CompletenessOf(s.Snapshot).Err()
	}
	if f.Format == "json" {
		err = document.Write(f.Stdout, newDocument(s, f.Settings.Pasteable()), true)
	} else {
		err = printText(ctx, f, in, s)
	}
	return cmp.Or(err, end(f, s))
}

func (s *survey) progress(limit time.Duration) string {
	activity := "Polling and tracing"
	if s.report.Err != nil {
		activity = "Polling"
	}
	return fmt.Sprintf("%s %s, %s of up to %s: %s. Ctrl+C stops.", activity, output.Count(s.checked(), "lock"),
		text.Duration(s.elapsed().Truncate(time.Second)), text.Duration(limit.Round(time.Second)), output.Count(s.count(), "problem"))
}

// end returns the exit code, as dlock doctor does.
func end(f *cmdutil.Factory, s *survey) error {
	gap := cmdutil.CompletenessOf(s.Snapshot)
	// The answer says how far the scan came, and a key is read whatever the scan does.
	unreadKeysOnly := !s.hasNodeTrouble()
	switch {
	case s.count() > 0 && f.Format == "json":
		return exit.Errorf(exit.Trouble, "found %s", output.Count(s.count(), "problem"))
	case s.count() > 0:
		if !unreadKeysOnly {
			f.Warnf("%s", gap.Message)
		}
		return exit.Silent(exit.Trouble)
	case !unreadKeysOnly:
		return gap.Err()
	case s.interrupted, s.asked == nil && !s.scanned():
		return exit.Silent(exit.Incomplete)
	}
	return nil
}
