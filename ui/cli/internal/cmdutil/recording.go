package cmdutil

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"dlock/inspect/record"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/option"
)

// RecordOptions say whether and where what is seen is recorded.
type RecordOptions struct {
	File string
	max  int64
}

// Register adds --record and --record-max.
func (o *RecordOptions) Register(c *cobra.Command) {
	c.Flags().Var(option.FileName(&o.File), "record", "save a recording to this `file`, for dlock replay")
	c.Flags().Var(option.Size(&o.max, record.DefaultMax, record.MinMax), "record-max",
		"maximum size of new data per deployment; the oldest data is dropped")
}

// Record wraps an inspector so that Watch is recorded, if --record was given. If recording
// fails, failed is called once and the command continues. done closes the recording; after a
// failure it turns a nil result into an incomplete one.
func (f *Factory) Record(
	in Inspector, o RecordOptions, failed func(sentence string),
) (_ Inspector, done func(error) error, err error) {
	if o.File == "" {
		return in, func(err error) error { return err }, nil
	}
	w, err := record.Create(f.recordingIn(o.File), o.max, f.Version)
	if errors.Is(err, record.ErrNoRecording) {
		return nil, nil, exit.Usagef("--record: the file exists and is not a recording; it will not be overwritten, so choose another name")
	}
	if err != nil {
		return nil, nil, exit.Usagef("--record: cannot write the file: %s", err)
	}
	var stopped error
	r := record.Start(w, func(err error) {
		stopped = exit.Silent(exit.Incomplete)
		remedy := ""
		if errors.Is(err, record.ErrRoom) {
			remedy = "; increase --record-max"
		}
		kept := "nothing new was recorded"
		if from, to := w.Kept(); !to.IsZero() {
			kept = fmt.Sprintf("the earlier recording is intact, from %s to %s",
				output.Timestamp(from), output.Timestamp(to))
		}
		failed(fmt.Sprintf("recording stopped: %s; %s%s", err, kept, remedy))
	})
	return observingInspector{in, r.Add}, func(err error) error {
		_ = r.Close() // the error was already reported; stopped is safe to read from here on
		return cmp.Or(err, stopped)
	}, nil
}
