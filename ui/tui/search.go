package tui

import (
	"dlock/inspect"
	"dlock/ui/text"
	"dlock/ui/words"
)

// The search among all keys: its key, and what the table says of the locks it lacks.

// searching reports whether all keys are searched. Snapshots follow the key only later.
func (a *App) searching() bool {
	if a.locks.all.Known {
		return a.locks.all.Value
	}
	return words.AllKeys(a.live.Scan)
}

func (a *App) noSearch() text.Safe {
	if _, ok := a.world.source.(Searcher); !ok {
		return "this source cannot search"
	}
	if t := a.live.Target; !t.OnRedis() && len(a.live.Scan.Match) == 1 && words.AllKeys(a.live.Scan) {
		return "all locks in " + words.Prose(t.Store.Name()) + " are listed already"
	}
	if scan := a.live.Scan; len(scan.Match) == 1 && words.AllKeys(scan) {
		return "--match '*' searches among all keys already"
	}
	return notLoaded(a)
}

func (a *App) toggleSearch() cmd {
	all := !a.searching()
	a.tell(pick[text.Safe](all, "searching among all keys; a goes back", "no longer searching among all keys") + onlyIf(a.paused, "; Z shows the result"))
	return batch(each(a.onView(), func(o *App) cmd {
		if _, ok := o.world.source.(Searcher); !ok {
			return nil
		}
		o.locks.all = inspect.Known(all)
		return o.world.setAll(all)
	})...)
}

// reach says in at most w cells what the table lacks, or that it is about all keys.
func reach(scan inspect.Progress, w int) text.Safe {
	var forms []text.Safe // the longest first
	switch unread := text.Count(scan.Unread); {
	case scan.Unread > 0:
		forms = []text.Safe{words.Plural(scan.Unread, "key", "keys") + " not read: similar keys are data", unread + " not read"}
	case words.AllKeys(scan):
		forms = []text.Safe{"among all keys"}
	case scan.Others > 0:
		more := words.Verb(scan.Others, "likely ", "about ") + text.Count(scan.Others) + " more"
		forms = []text.Safe{more + " under other names: press a", more + ": press a"}
	}
	return fitting(w, forms...)
}
