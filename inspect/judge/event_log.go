package judge

import "slices"

// eventLog is the bounded event log of a Watch. Beyond the newest events, it keeps older ones that are
// [EventKind.Rare] or were displaced only by renewals. Slices that it has returned stay valid: it only
// appends after them, or moves to new arrays.
type eventLog struct {
	size    int // the minimum number of newest events to keep; up to 1.5 times as many are kept
	events  []Event
	apart   []uint64 // see Snapshot.EventsApart
	dropped uint64
}

func (j *eventLog) add(e Event) {
	if len(j.events)-len(j.apart) > j.size+j.size/2 {
		j.shrink()
	}
	j.events = append(j.events, e)
}

// shrink keeps the newest events and, of the older ones, the newest rare ones. The remaining space goes to
// the newest other events, one for each renewal that is kept.
func (j *eventLog) shrink() {
	var all Snapshot
	j.show(&all)
	total := all.EventCount()
	from := len(j.events) - j.size
	rare := 0
	renewals := 0
	for i := range j.events {
		if kind := j.events[i].Kind; i < from && kind.Rare() {
			rare++
		} else if i >= from && kind == Renewed {
			renewals++
		}
	}

	rare = min(rare, j.size/2)
	others := min(renewals, j.size/2-rare)
	events := make([]Event, 0, 2*j.size+2)
	var apart []uint64
	for i := from - 1; i >= 0 && rare+others > 0; i-- {
		e := &j.events[i]
		room := &others
		if e.Kind.Rare() {
			room = &rare
		}
		if e.Kind != Renewed && *room > 0 {
			*room--
			events = append(events, *e)
			apart = append(apart, all.EventNumber(i))
		}
	}
	slices.Reverse(events)
	slices.Reverse(apart)
	j.events = append(events, j.events[from:]...)
	j.apart = apart
	j.dropped = total - uint64(len(j.events))
}

// show copies the events into a snapshot.
func (j *eventLog) show(s *Snapshot) {
	s.Events = j.events[:len(j.events):len(j.events)]
	s.EventsApart = j.apart
	s.EventsDropped = j.dropped
}
