package whycmd

import (
	"context"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/diagnosis"
	"dlock/ui/internal/text"
)

// readStored adds the content of a key in an unknown format to the survey. It does so after
// Ctrl+C too, which asks for the answer.
func readStored(ctx context.Context, f *cmdutil.Factory, in *cmdutil.Connection, s *diagnosis.Survey, entry string) {
	if s.Stalled {
		return
	}
	read := func(r dialect.RawRequest) *inspect.Lock { return f.GetRaw(context.WithoutCancel(ctx), in, r) }
	s.ReadStored(entry, read, f.Settings.Secrets().Redact)
	if entry != "" && s.Stored == nil && !s.IsMissing() {
		f.Warnf("--entry is ignored: it applies only to a readable Redis key in an unknown format")
	}
}

func (p printer) stored(lines []text.Safe) {
	label := string(diagnosis.AboutStored)
	for _, line := range lines {
		p.page.Prose(label, line, output.Plain)
		label = ""
	}
}

type jsonStored struct {
	Type    string      `json:"type"`
	Length  int64       `json:"length"`
	Entries []text.Safe `json:"entries"`
}

func newStored(s *diagnosis.Stored) *jsonStored {
	if s == nil {
		return nil
	}
	return &jsonStored{string(text.Clean(s.Type)), s.Length, append([]text.Safe{}, s.Entries...)}
}
