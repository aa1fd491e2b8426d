package screen

import (
	"strconv"
	"time"

	"dlock/ui/internal/playback"
	"dlock/ui/internal/text"
)

// OutsideRecording says why a moment is not shown that was asked for, "" if it is. What
// is typed names whole seconds.
func OutsideRecording(p playback.Position, at time.Time) text.Safe {
	switch {
	case at.After(p.To.Add(time.Second)):
		return "nothing was recorded after " + timestampText(p.To)
	case !at.Before(p.From.Truncate(time.Second)):
		return ""
	case !p.Began.IsZero():
		return "data from " + timestampText(p.Began) + " to " + timestampText(p.From) + " is no longer available"
	}
	return "nothing was recorded before " + timestampText(p.From)
}

// SpeedText is "x2", "x0.25".
func SpeedText(f float64) text.Safe {
	return text.Clean("x" + strconv.FormatFloat(f, 'f', -1, 64))
}
