package words

import (
	"time"

	"dlock/inspect"
	"dlock/ui/internal/text"
)

// databasesNamed is how many databases a sentence names.
const databasesNamed = 8

// DatabasesWithKeys names the other databases with their sizes, "" if there is none.
func DatabasesWithKeys(t inspect.Target) text.Safe {
	if len(t.Databases) == 0 {
		return ""
	}
	list := text.Some(t.Databases, databasesNamed, func(db inspect.Database) text.Safe {
		return Number(db.Number) + " (" + Plural(db.Keys, "key", "keys") + ")"
	})
	others := Verb(len(t.Databases), "database ", "databases ") + list
	return "this is database " + Number(t.DB) + "; keys also exist in " + others
}

// ScanAge says how late a new lock may appear and why, "" if new locks appear at once.
func ScanAge(p inspect.Progress, now time.Time) text.Safe {
	if p.AsOf.IsZero() {
		return ""
	}
	why := Prose(p.Untracked)
	if why == "" && p.Tracking {
		why = "tracking started later"
	}
	return Join(", and ", "the last complete scan started "+Coarse(now, p.AsOf)+" ago", why) +
		onlyIf(p.Misses > 0, "; "+Missed(p)) + "; a higher --scan-budget scans more often"
}
