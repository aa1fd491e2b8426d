package poll

import (
	"slices"

	"dlock/inspect/judge"
)

// sharedFindings lets locks with equal flags or findings share one slice, to save memory. This matters when thousands
// of locks of about the same age become stuck together, since their findings then have the same few texts.
type sharedFindings struct {
	flags    []judge.Flag
	findings map[judge.Finding][]judge.Finding // by their first finding
}

// share replaces a lock's flags and findings with equal slices that other locks use. It must be called before the
// lock is in a snapshot.
func (r *sharedFindings) share(l *judge.Lock) {
	if len(l.Flags) > 0 {
		if !slices.Equal(l.Flags, r.flags) {
			r.flags = slices.Clip(l.Flags)
		}
		l.Flags = r.flags
	}
	if len(l.Findings) == 0 {
		return
	}
	if same := r.findings[l.Findings[0]]; slices.Equal(same, l.Findings) {
		l.Findings = same
		return
	}
	if r.findings == nil {
		r.findings = make(map[judge.Finding][]judge.Finding)
	}
	// Limit the map, since a finding whose text names its key is unique to one lock, and would add an entry for each.
	const most = 1000
	if len(r.findings) == most {
		clear(r.findings)
	}
	l.Findings = slices.Clip(l.Findings)
	r.findings[l.Findings[0]] = l.Findings
}
