package text

import (
	"time"
)

// TimeOfDay formats a time in the zone of now. A time from another day has its date.
func TimeOfDay(at, now time.Time, layout string) Safe {
	at = at.In(now.Location())
	isToday := at.Year() == now.Year() && at.YearDay() == now.YearDay()
	if !isToday {
		layout = "Jan 2 " + layout
	}
	return Clean(at.Format(layout))
}
