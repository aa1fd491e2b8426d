package whocmd

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"os"

	"github.com/spf13/cobra"

	"dlock/inspect/textfile"
	"dlock/inspect/trace"
	"dlock/inspect/who"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/settings"
	"dlock/ui/internal/text"
)

// startBytes is how much of a file [whyNoCapture] looks at.
const startBytes = 512

// runCapture is dlock who --from.
func runCapture(c *cobra.Command, f *cmdutil.Factory, o options, globs []string) error {
	for _, name := range []string{"node", "db", "for", "force", "check-holder", "sample-budget"} {
		if c.Flags().Changed(name) {
			return exit.Usagef("--%s cannot be used with --from, which reads the whole capture and no server", name)
		}
	}

	if err := cmdutil.CheckGlobs(globs); err != nil {
		return err
	}

	in := f.Stdin
	name := "standard input"
	if o.from != "-" {
		file, err := os.Open(o.from)
		if err != nil {
			return exit.Errorf(exit.Failure, "cannot read the capture: %s", settings.OSReason(err))
		}
		defer func() { _ = file.Close() }()
		in = file
		name = o.from
	} else if _, terminal := f.Terminal(f.Stdin); terminal {
		return exit.Usagef("--from - reads standard input; use redis-cli monitor | dlock who --from -")
	}
	in, stop := untilInterrupted(c.Context(), in)
	defer stop()
	lines, _, err := textfile.Read(in)
	if err != nil {
		return exit.Errorf(exit.Failure, "cannot read the capture: %s", settings.OSReason(err))
	}
	start, _ := lines.Peek(startBytes)
	start = bytes.Clone(start)

	request, named := f.WhoRequest(globs)
	report, stats, err := who.FromCapture(lines, name, request)
	switch {
	case stats.Commands == 0 && err != nil:
		return exit.Errorf(exit.Failure, "cannot read the capture: %s", settings.OSReason(err))
	case stats.Commands == 0:
		return exit.Errorf(exit.Failure, "cannot read the capture: %s", whyNoCapture(start))
	case stats.Unordered > stats.Commands/4:
		return exit.Errorf(exit.Failure,
			"cannot read the capture: its lines are not in order of time; use one server's output, oldest line first")
	}
	code := warnOfDamage(f, stats, err)
	r := result{Report: report, named: named, capture: &stats, damaged: code != exit.OK}
	if o.from != "-" && c.Context().Err() != nil { // a pipe from redis-cli monitor has no other end
		r.cutShort = context.Cause(c.Context())
		code = exit.Incomplete
		f.Warnf("cut short (%s), so the rest of the capture was not read", r.cutShort)
	}

	j := &runLog{Factory: f}
	r.print(j, code == exit.OK)
	if j.outputErr != nil {
		return j.outputErr
	}

	for _, key := range r.missing() {
		hint := ""
		if file, err := os.Stat(key); err == nil && !file.IsDir() {
			hint = " (it is a file, but --from takes only one; join one server's captures, oldest first: cat FILE1 FILE2 | dlock who --from -)"
		}
		f.Warnf("no client used this key as a lock in the capture: %s%s", text.Argument(key), hint)
		code = cmp.Or(code, exit.NotThere)
	}
	return r.exit(j, o, code)
}

// warnOfDamage says which parts of a capture are unusable, and returns the exit code. err is that of reading it.
func warnOfDamage(f *cmdutil.Factory, stats trace.Stats, err error) int {
	code := exit.OK
	switch {
	case errors.Is(err, io.ErrUnexpectedEOF):
		f.Warnf("the compressed file is truncated; it was read as far as it goes")
		code = exit.Incomplete
	case err != nil:
		f.Warnf("the rest of the capture cannot be read: %s", settings.OSReason(err))
		code = exit.Incomplete
	case stats.Cut:
		f.Warnf("the last line is incomplete and was skipped")
	}

	if stats.Oversized > 0 {
		f.Warnf("skipped %s of over 256 KiB", output.Count(stats.Oversized, "line"))
	}
	if stats.Damaged > 0 {
		f.Warnf("skipped %s not in the format of MONITOR", output.Count(stats.Damaged, "line"))
	}
	if stats.Unreadable > 0 || stats.Damaged > 10+stats.Commands/10 {
		f.Warnf("commands on locks or their clients' addresses are unreadable, so bugs may be missed; " +
			"if a terminal has wrapped the lines, save them with redis-cli monitor > FILE")
		code = exit.Incomplete
	}
	if stats.Backwards > 0 {
		f.Warnf("the time runs backwards in %s, as in joined captures, so bugs may be missed; read each capture separately",
			output.Count(stats.Backwards, "place"))
		code = exit.Incomplete
	}
	if stats.ScriptsFiltered {
		f.Warnf("the capture has script calls on locks but no line from inside a script, " +
			"so their results are unknown; keep the lines with \"lua]\" when you filter it")
		code = exit.Incomplete
	}
	return code
}

// untilInterrupted ends the input with ctx, so that Ctrl+C on a pipe prints the results so far.
func untilInterrupted(ctx context.Context, in io.Reader) (_ io.Reader, stop func()) {
	r, w := io.Pipe()
	go func() {
		_, err := io.Copy(w, struct{ io.Reader }{in})
		_ = w.CloseWithError(err)
	}()
	cancel := context.AfterFunc(ctx, func() { _ = w.Close() })
	return r, func() {
		cancel()
		_ = r.Close()
	}
}

// whyNoCapture names what a text is instead of MONITOR output. It repeats nothing of it.
func whyNoCapture(start []byte) string {
	const how = "; save one with redis-cli monitor > FILE"
	has := func(s string) bool { return bytes.Contains(start, []byte(s)) }
	start = bytes.Trim(start, " \t\r\n")
	switch {
	case len(start) == 0:
		return "it is empty" + how
	case string(start) == "OK":
		return "the server ran no command while it was made"
	case has("NOAUTH") || has("NOPERM") || has("WRONGPASS"):
		return "it has only the server's refusal of MONITOR; log in as a user with +monitor"
	case has("Could not connect") || has("unknown command"):
		return "it has only an error of redis-cli, which could not start MONITOR"
	case has(`] \"`) || has(`] ""`):
		return "its quotes are escaped, as in JSON or CSV; extract the lines, for example with jq -r"
	case has(`"schema"`) && bytes.HasPrefix(start, []byte("{")):
		return "it is dlock's own output, not that of MONITOR; open recordings with dlock replay"
	}
	return "line 1 is not the output of MONITOR, and no command follows" + how
}
