package livecmd

import (
	"cmp"
	"context"
	"path/filepath"
	"runtime/debug"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"dlock/inspect"
	"dlock/inspect/record"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/mute"
	"dlock/ui/internal/option"
	"dlock/ui/internal/playback"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui"
)

// replayed is a player with the positions that screens know.
type replayed struct {
	*record.Player
	muted mute.Rule
}

func (r replayed) Watch(ctx context.Context, emit func(inspect.Snapshot)) error {
	return r.Player.Watch(ctx, func(s inspect.Snapshot) { emit(r.muted.Snapshot(s)) })
}

func (r replayed) Position() playback.Position { return playback.Position(r.Player.Position()) }

const replayHelp = `Replay a recording in the live view.

FILE is written by --record (in the live view, watch or demo) and may still be
growing. It can also contain one or more snapshots from "dlock ls -o json", and
may be gzipped. A recording of several deployments is a directory. A replay
makes no connections and cannot release locks.

Keys:
  <space>   play or pause
  <,> <.>   previous or next snapshot
  <{> <}>   previous or next event
  <(> <)>   previous or next finding
  <-> <+>   slower or faster
  <R>       toggle renewals in the events view
  <F>       follow a recording that is still being written
  :speed N  set the speed, from 0.25 to 60
  :jump T   go to a time (12:30), an offset (+5m, -30s), start or end

--export writes an incident report from --at on, with problem locks, outages,
force-releases and gaps in the recording. It never overwrites a file. Releases
by other dlock processes are in their audit logs; add --audit FILE to include
their time, operator and reason. A report masks names and values unless they
are plain text.

Recordings contain lock tokens, so on Unix only their owner can read them.

Exit codes:
  2  FILE cannot be opened, or the report file cannot be written
  8  --export: some lines cannot be read

See docs/monitoring.md.`

const replayExamples = `  dlock --record incident.rec
  dlock replay incident.rec
  dlock replay incident.rec --at 12:30
  dlock replay incident.rec --export report.md
  dlock ls --from incident.rec --at 12:30:05
  dlock watch --from incident.rec --event split,node-down`

// NewCmdReplay returns dlock replay.
func NewCmdReplay(f *cmdutil.Factory, run Runner) *cobra.Command {
	var (
		from   cmdutil.FromOptions
		export string
	)
	c := &cobra.Command{
		Use:         "replay FILE [options]",
		SuggestFor:  []string{"play", "playback", "history", "report"},
		Short:       "Replay a recording made with --record",
		Long:        replayHelp,
		Example:     replayExamples,
		Annotations: cmdutil.Traits{cmdutil.TraitNeeds: cmdutil.NeedsAppearance},
		RunE: func(c *cobra.Command, args []string) error {
			if len(args) != 1 {
				return exit.Usagef("replay needs exactly one recording file")
			}
			if f.Settings.Output != "" {
				return exit.Usagef("-o is for dlock ls, get and watch, which accept --from FILE; use --export to write a report")
			}
			if export == "" {
				err := RequireTerminal(f, "use dlock ls, get or watch with --from FILE, or --export a report")
				if err != nil {
					return err
				}
			}

			if err := f.SplitRecording(args[0]); err != nil {
				return err
			}
			var all []*record.Recording
			for _, d := range f.Deployments() {
				r, err := d.OpenRecording(c, args[0])
				if err != nil {
					return d.ReportOwn(err)
				}
				defer r.Close()
				all = append(all, r)
			}

			if export != "" {
				return exportReport(c.Context(), f, all, args[0], export, from.At)
			}
			return play(c.Context(), f, run, all, args[0], from.At)
		},
	}
	from.RegisterAt(c, "(default: the start)")
	c.Flags().Var(option.FileName(&export), "export", "write a Markdown report to this `file` (- for stdout) and exit")
	return c
}

// play shows a recording of each deployment. It is paused if a moment was given.
func play(ctx context.Context, f *cmdutil.Factory, run Runner, all []*record.Recording, name, given string) error {
	oldest := slices.MinFunc(all, func(a, b *record.Recording) int { return a.Time(0).Compare(b.Time(0)) })
	at, outside, err := cmdutil.ParseMoment(oldest, given, firstRead(oldest))
	if err != nil {
		return err
	}

	players := record.NewPlayers(all...)
	notices := make(chan string, len(all))
	players[0].JumpTo(at)
	// At the end, Play would return to the start.
	if given == "" && at.Before(players[0].Position().To) {
		players[0].Play()
	}
	var shown []tui.Other
	var largest int64
	for i, d := range f.Deployments() {
		r := all[i]
		screen := newScreen(d)
		screen.Title = filepath.Base(name)
		shown = append(shown, tui.Other{Config: screen, Source: replayed{players[i], mute.Globs(f.Settings.Mute)}})
		largest += r.Largest()
		warning := cmp.Or(output.MissingStart(r), output.Overlap(r))
		if n := r.Damaged(); n > 0 {
			warning = text.Clean(damagedText(n))
		} else if r == oldest {
			warning = cmp.Or(outside, warning)
		}
		if warning != "" {
			notices <- d.WithDeployment(string(warning))
		}
	}

	// Each snapshot is rebuilt, and collecting garbage meanwhile would double the time. So collect
	// only at a limit with room for the shown snapshot, the next one, and as much again.
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(max(64<<20, 24*largest)))
	err = showAll(ctx, f, run, shown, notices)
	for i, d := range f.Deployments() {
		if n := all[i].Damaged(); n > 0 {
			d.Warnf("%s", damagedText(n))
		}
	}
	return err
}

// firstRead is the time of the first snapshot with a result. A recording begins before its nodes have replied.
func firstRead(r *record.Recording) time.Time {
	const longestSkip = 10 * time.Second // a slower start may be part of the incident
	start := r.Time(0)
	for n := 0; n < r.Len() && r.Time(n).Sub(start) <= longestSkip; n++ {
		s, err := r.At(n)
		if err != nil {
			break // the player reports it
		}
		hasResult := len(s.Locks) > 0 || s.Scan.Passes > 0 || s.Target.Up() == 0
		if hasResult && !words.Pending(s.Target) {
			return r.Time(n)
		}
	}
	return start
}

// damagedText warns that unreadable lines may have changed what was shown.
func damagedText(lines int) string {
	return output.Count(lines, "line") + " of the recording cannot be read; the previous snapshot is shown instead"
}
