package democmd

import (
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"dlock/demo"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/cli/internal/livecmd"
	"dlock/ui/internal/document"
	"dlock/ui/internal/text"
	"dlock/ui/tui"
)

// tourStepJSON is one step of `demo --tour --headless -o json`.
type tourStepJSON struct {
	Step  int      `json:"step"`
	Of    int      `json:"of"`
	Title string   `json:"title"`
	Text  string   `json:"text"`
	Seen  []string `json:"seen"`
	Error string   `json:"error,omitempty"`
	// Moments has an entry for each line of Seen.
	Moments []tourMomentJSON `json:"moments"`
}

type tourMomentJSON struct {
	Resource string         `json:"resource"`
	Need     int            `json:"need"`
	Votes    []tourVoteJSON `json:"votes"`
}

type tourVoteJSON struct {
	Node        string `json:"node"`
	Owner       string `json:"owner,omitempty"`
	Dead        bool   `json:"dead,omitempty"`
	Quarantined bool   `json:"quarantined,omitempty"`
}

// tourMoments leaves the times out, so that the same seed prints the same.
func tourMoments(seen demo.Seen) []tourMomentJSON {
	out := make([]tourMomentJSON, len(seen.Moments))
	for i, m := range seen.Moments {
		out[i] = tourMomentJSON{Resource: m.Resource, Need: m.Need}
		for _, v := range m.Votes {
			out[i].Votes = append(out[i].Votes, tourVoteJSON{v.Node, v.Owner, v.Dead, v.Quarantined})
		}
	}
	return out
}

// tourPace is for how long the live tour shows each observation.
const tourPace = 2 * time.Second

// tourLive shows the guided tour, a step at a time. backToDemo is nil if no demo is running.
func tourLive(
	ctx context.Context,
	f *cmdutil.Factory,
	run livecmd.Runner,
	conf demo.Config,
	record cmdutil.RecordOptions,
	backToDemo func(),
) (err error) {
	tour, err := demo.StartTour(ctx, demo.TourConfig{Kind: conf.Kind, Seed: conf.Seed, Pace: tourPace})
	if err != nil {
		return exit.Errorf(exit.Failure, "cannot start the tour: %s", err)
	}
	defer func() { err = stopDemo(tour.Close, err) }()
	inUse := func() ([]string, time.Time) { return tour.LockURLs(), time.Time{} }
	return watchDemo(ctx, f, run, tour.URLs(), inUse, record, func(c *tui.Config) {
		c.Title = "tour"
		c.Tour = tour
		c.NoSample = noSample(conf.Kind)
		c.Switch = backToDemo
	})
}

func demoTour(ctx context.Context, f *cmdutil.Factory, conf demo.Config) (err error) {
	tour, err := demo.StartTour(ctx, demo.TourConfig{Kind: conf.Kind, Seed: conf.Seed})
	if err != nil {
		return exit.Errorf(exit.Failure, "cannot start the tour: %s", err)
	}
	defer func() { err = stopDemo(tour.Close, err) }()

	var steps []tourStepJSON
	var failed error
	for i := range demo.Steps {
		seen, err := tour.Do(ctx, i)
		step := tourStepJSON{
			Step:    seen.Step + 1,
			Of:      seen.Of,
			Title:   seen.Title,
			Text:    seen.Text,
			Seen:    append([]string{}, seen.Lines...),
			Error:   cmdutil.ErrorText(err),
			Moments: tourMoments(seen),
		}
		steps = append(steps, step)
		if f.Format == "text" {
			if err := writeTourStep(f.Stdout, seen); err != nil {
				return err
			}
		}
		if ctx.Err() != nil {
			return exit.Silent(exit.Interrupted)
		}
		if err != nil {
			failed = exit.Errorf(exit.Failure, "%s", err)
			break
		}
	}

	if f.Format == "json" {
		all := map[string]any{"schema": document.Schema, "steps": steps}
		if err := document.Write(f.Stdout, all, true); err != nil {
			return err
		}
	}
	return failed
}

func writeTourStep(w io.Writer, s demo.Seen) error {
	var b strings.Builder
	fmt.Fprintf(&b, "%d/%d  %s\n     %s\n", s.Step+1, s.Of, s.Title, s.Text)
	for i, line := range s.Lines {
		fmt.Fprintf(&b, "   > %s\n", string(text.Escaped(line)))
		var votes []string
		for _, v := range s.Moments[i].Votes {
			votes = append(votes, v.Node+" "+v.Word())
		}
		fmt.Fprintf(&b, "       %s by node: %s\n",
			s.Moments[i].Resource, string(text.Escaped(strings.Join(votes, ", "))))
		if a := s.Moments[i].Acquisition; a != nil && a.Decided && a.Sum() != "" {
			fmt.Fprintf(&b, "       %s\n", a.Sum())
		}
	}
	b.WriteByte('\n')
	_, err := io.WriteString(w, b.String())
	return err
}
