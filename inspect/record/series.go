package record

import (
	"slices"

	"dlock/inspect"
	"dlock/inspect/textfile"
)

// seriesEvents is how many of the earlier events a snapshot of a series keeps.
const seriesEvents = 1000

// Series builds a recording from count separately saved snapshots, which load returns, oldest
// first. The events are their differences. lost is the number of snapshots that the caller could not read.
// At most two snapshots are in memory at a time.
func Series(count, lost int, load func(n int) (inspect.Snapshot, error)) (*Recording, error) {
	if count == 1 {
		s, err := load(0)
		r := Moment(s)
		r.lost = lost
		return r, err
	}

	f, err := textfile.NewScratch()
	if err != nil {
		return nil, err
	}
	r := &Recording{pos: -1, lost: lost, files: []*part{{tidied: f}}}
	if err = writeSeries(f, count, load); err == nil {
		err = r.index(r.files[0], 0)
	}
	if err != nil {
		f.Close()
		return nil, err
	}
	return r, nil
}

func writeSeries(f *textfile.Scratch, count int, load func(n int) (inspect.Snapshot, error)) error {
	w := &Writer{file: f.File, most: 1 << 60, enc: newEncoder()}
	var seen inspect.Sightings
	var before inspect.Snapshot
	for n := range count {
		s, err := load(n)
		if err != nil {
			return err
		}

		fresh := seen.Next(&s)
		events := slices.Concat(before.Events[max(0, len(before.Events)-seriesEvents):], fresh)
		s.Seq = uint64(n + 1)
		s.Events = events[max(0, len(events)-maxEvents/2):]
		s.EventsDropped = before.EventCount() + uint64(len(fresh)) - uint64(len(s.Events))
		if n > 0 {
			s.Interval = s.At.Sub(before.At)
		}

		if err := w.add(s); err != nil {
			return err
		}
		before = s
	}
	return nil
}
