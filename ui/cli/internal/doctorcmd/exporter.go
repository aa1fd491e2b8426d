package doctorcmd

import (
	"context"

	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exported"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/text"
)

// exporterCheck says whether other commands can start with what the exporter knows.
type exporterCheck struct {
	URL    string `json:"url"`
	Usable bool   `json:"usable"`
	Text   string `json:"text"`
	exported.Sightings
}

// checkExporter returns nil if no exporter is set.
func checkExporter(ctx context.Context, f *cmdutil.Factory, in *cmdutil.Connection) *exporterCheck {
	state, sightings := f.CheckExporter(ctx, in)
	check := &exporterCheck{URL: f.Settings.ShownExporter(), Usable: state.Failure == "", Sightings: sightings}
	switch {
	case !state.IsSettled:
		return nil
	case !check.Usable:
		check.Text = state.Failure
	case state.IsUnconfirmed:
		check.Text = "the exporter is reachable, but nothing shows whether it watches these servers"
	default:
		check.Text = "the exporter is reachable and watches these servers"
	}
	return check
}

func (c *exporterCheck) write(pg *output.Page) {
	if c != nil {
		pg.Line("")
		pg.Paragraph(0, text.Clean(c.URL+": "+c.Text))
		writeSightings(pg, c.Sightings)
	}
}
