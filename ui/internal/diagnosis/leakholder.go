package diagnosis

import (
	"cmp"

	"dlock/inspect"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
)

// leakHolders counts the locks of a leak by the name of their holder, or else by its traced host.
type leakHolders map[string]int

func (counts leakHolders) add(l *inspect.Lock) {
	const most = 100 // each lock may have a name of its own
	if len(l.Owners) == 0 {
		return
	}
	name, host := lockdesc.NameAndHost(l, &l.Owners[0])
	if name != "" && counts[name] == 0 && !lockdesc.HoldersOf(l).NameAProcess() {
		name = ""
	}
	holder := cmp.Or(name, host)
	hasRoom := counts[holder] > 0 || len(counts) < most
	if holder != "" && hasRoom {
		counts[holder]++
	}
}

// shared names the holder of most of so many locks, or is "".
func (counts leakHolders) shared(size int) text.Safe {
	for holder, n := range counts {
		if 2*n > size {
			return text.Clean(holder) + " (" + text.Count(n) + " of " + text.Count(size) + " locks)"
		}
	}
	return ""
}
