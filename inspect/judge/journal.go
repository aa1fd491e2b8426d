package judge

import "slices"

// journal keeps the events of a Watch: the newest of all, and for longer those
// that are rare, which what locks do all the time would push out. What it hands
// out stays valid and unchanged: it only ever appends behind it, or moves to new
// arrays.
type journal struct {
	size    int // of the newest at least so many are kept, and up to half as many more
	events  []Event
	apart   []uint64 // see Snapshot.EventsApart
	dropped uint64
}

func (j *journal) add(e Event) {
	if len(j.events)-len(j.apart) > j.size+j.size/2 {
		j.shrink()
	}
	j.events = append(j.events, e)
}

// shrink drops all but the newest events and, of the others, the newest rare ones.
func (j *journal) shrink() {
	total := j.dropped + uint64(len(j.events))
	from := len(j.events) - j.size
	events := make([]Event, 0, 2*j.size+2)
	apart := slices.Clone(j.apart)
	events = append(events, j.events[:len(apart)]...)
	for i := len(apart); i < from; i++ {
		if j.events[i].Kind.Rare() {
			events = append(events, j.events[i])
			apart = append(apart, total-uint64(len(j.events)-i))
		}
	}
	if over := len(apart) - j.size/2; over > 0 {
		events, apart = slices.Delete(events, 0, over), apart[over:]
	}
	j.events, j.apart = append(events, j.events[from:]...), apart
	j.dropped = total - uint64(len(j.events))
}

// show puts the events into a snapshot.
func (j *journal) show(s *Snapshot) {
	s.Events, s.EventsApart, s.EventsDropped = j.events[:len(j.events):len(j.events)], j.apart, j.dropped
}
