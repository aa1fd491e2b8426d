// Package lanes draws who held a lock and when. Every chart of holds in dlock is drawn here, so a symbol
// means the same in each.
//
//	             -20s        -15s        -10s        -5s          now
//	10.0.0.1      ┣━━━━━ 10s ━━━━━━━━━━━━×~~~~~~~~~~┫
//	10.0.0.2            ·················┣━━━━━━ 8s ━━━━━━━━━┫
//	two holders                          ▲▲▲▲▲▲▲▲▲▲▲▲
//
// A [Chart] is plain data about one lock. Fill it in, or get it from [FromSnapshot] or [FromTrace]. Time outside
// Chart.Observed is drawn as unknown, so a source that sees everything must say so there. Then call one of
//
//   - [Chart.Draw] for a lane per holder, with rows for waits, refused attempts, two holders and nodes;
//   - [Chart.Strip] for all of that in one line;
//   - [Overview] for several locks, with one lane each;
//   - [Strips] for several locks and groups, with exactly one row each.
//
// The result is lines of [Span], whose text is complete without its tone. A command prints a chart with
// output.Page.Lanes. A view gets styled lines from screen.Context.Lanes, or from LaneLine for a single line:
//
//	picture := chart.Draw(lanes.Options{Width: w, ASCII: sc.ASCII})
//	lines := sc.Lanes(w, picture.Lines())
//
// The package decides no verdict: what is a problem is part of the data. The log of package holds serves verdicts, and
// events serve display: a recording has no log, so polled holds are drawn from their events.
//
// events.go rebuilds those holds. Package holds merges them with the traced ones, and package judge says how a
// traced hold ended.
package lanes
