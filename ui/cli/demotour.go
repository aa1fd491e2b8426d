package cli

import (
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"dlock/demo"
	"dlock/ui/document"
	"dlock/ui/text"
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
}

// tourPace is for how long each thing that is seen in the live tour stays.
const tourPace = 1500 * time.Millisecond

// tourLive shows the guided tour, a step at a time.
func (p *program) tourLive(ctx context.Context, conf demo.Config, record recordOptions) (err error) {
	if err := p.needTerminal("use dlock demo --tour --headless"); err != nil {
		return err
	}
	tour, err := demo.StartTour(ctx, demo.TourConfig{Kind: conf.Kind, Seed: conf.Seed, Pace: tourPace})
	if err != nil {
		return exitWith(exitFailure, "the tour does not start: %s", err)
	}
	defer func() { err = stopDemo(tour.Close, err) }()
	return p.watchDemo(ctx, tour.URLs(), record, func(c *tui.Config) { c.Title, c.Tour = "the tour", tour })
}

// demoTour goes through the guided tour and prints what it sees.
func (p *program) demoTour(ctx context.Context, conf demo.Config) (err error) {
	tour, err := demo.StartTour(ctx, demo.TourConfig{Kind: conf.Kind, Seed: conf.Seed})
	if err != nil {
		return exitWith(exitFailure, "the tour does not start: %s", err)
	}
	defer func() { err = stopDemo(tour.Close, err) }()
	var steps []tourStepJSON
	var failed error
	for i := range demo.Steps {
		seen, err := tour.Do(ctx, i)
		step := tourStepJSON{Step: seen.Step + 1, Of: seen.Of, Title: seen.Title, Text: seen.Text, Seen: append([]string{}, seen.Lines...), Error: errText(err)}
		steps = append(steps, step)
		if p.format == "text" {
			if err := step.write(p.stdout); err != nil {
				return err
			}
		}
		if ctx.Err() != nil {
			return quiet(exitInterrupted)
		}
		if err != nil {
			failed = exitWith(exitFailure, "%s", err)
			break
		}
	}
	if p.format == "json" {
		if err := document.Write(p.stdout, map[string]any{"schema": document.Schema, "steps": steps}, true); err != nil {
			return err
		}
	}
	return failed
}

func (s tourStepJSON) write(w io.Writer) error {
	var b strings.Builder
	fmt.Fprintf(&b, "%d/%d  %s\n     %s\n", s.Step, s.Of, s.Title, s.Text)
	for _, line := range s.Seen {
		fmt.Fprintf(&b, "   > %s\n", string(text.Escaped(line)))
	}
	b.WriteByte('\n')
	_, err := io.WriteString(w, b.String())
	return err
}
