package judge

import (
	"fmt"
	"slices"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

// Resting is until when a server grants no lock of dlock's own, by our clock, since it
// may have forgotten some; the zero time if it votes, or if that is not known.
func (s *ServerFacts) Resting(now time.Time) time.Time {
	f := s.Facts
	m := s.Facts.Marker
	if !s.Answers || m.Until.IsZero() || !f.Clock.Known {
		return time.Time{}
	}
	if s.restartUndetected() {
		return time.Time{}
	}
	if until := m.Until.Add(-f.Clock.Offset()); until.After(now) {
		return until
	}
	return time.Time{}
}

// restartUndetected reports whether a server has restarted and no client has used it since. Its
// quarantine starts with the next request.
func (s *ServerFacts) restartUndetected() bool {
	run := s.Facts.Marker.Run
	return run != "" && s.Facts.RunID != "" && run != s.Facts.RunID
}

// unadmitted reports whether a server's marker shows a quarantine that does not end without
// a client that reads the other nodes, even if its time is over.
func (s *ServerFacts) unadmitted() bool {
	m := s.Facts.Marker
	endsOnTime := m.Witnessed && s.Facts.Clock.Known
	return !m.Until.IsZero() && !endsOnTime || s.restartUndetected()
}

// lacksMarker reports whether a server had no marker while another had one. Nodes are read
// seconds apart, so a reading may precede the first use of a deployment, which marks them all.
func (d DeploymentFacts) lacksMarker(s *ServerFacts) bool {
	return s.Facts.Marker.Missing && slices.ContainsFunc(d.Servers, func(other ServerFacts) bool {
		return other.Answers && other.Facts.Marker.There && !other.Facts.Marker.Appeared.After(s.Facts.At)
	})
}

// admits reports whether clients may be able to end a quarantine. For that all other nodes
// must reply, or so many voting nodes that each quorum includes one.
func (d DeploymentFacts) admits() bool {
	down := false
	voting := 0
	for i := range d.Servers {
		s := &d.Servers[i]
		if s.Down {
			down = true
		} else if !s.Answers || !s.unadmitted() && !d.lacksMarker(s) {
			voting++
		}
	}
	return !down || voting > len(d.Servers)-d.Quorum
}

// quarantineRemedy says why a quarantine lasts, and what ends it.
func (d DeploymentFacts) quarantineRemedy(now time.Time) string {
	if !d.admits() {
		return "Restore the nodes that are down: a quarantine ends only once enough other nodes show which locks were lost."
	}
	const runDoctor = "run dlock doctor --probe, and again after 15 s."
	for i := range d.Servers {
		s := &d.Servers[i]
		o := s.Facts.Marker.Obstacle
		switch {
		case o == nil || s.Resting(now).IsZero():
		case len(o.Keys) == 0:
			return "The quarantine cannot be shortened, because a node rejects SCAN. " +
				"Run ACL SETUSER USER +scan for the lock clients on each node. If no client is running, then " + runDoctor
		default:
			var keys []string
			for _, key := range o.Keys {
				keys = append(keys, dialect.Quote(clip(key)))
			}
			return fmt.Sprintf("The quarantine cannot be shortened, because %s has another library's value under %s, "+
				"which a dlock client may hold. Find that value with dlock get KEY, "+
				"and delete it with dlock release KEY --token VALUE. If no client is running, then %s",
				s.Name, list(keys), runDoctor)
		}
	}
	return "Running dlock clients end a quarantine about 13 s after their next request. If there are none, " + runDoctor
}

const holdersInQuarantine = "A running holder loses its lock unless a quorum of reachable nodes still has it, " +
	"and dlock extend needs a quorum of voting nodes. "

// quarantine finds nodes that are in quarantine, and whether that prevents all grants.
func (d DeploymentFacts) quarantine(add addFinding, now time.Time) {
	if d.Topology == evidence.Cluster {
		d.quarantineOfCluster(add, now)
		return
	}
	inUse := slices.ContainsFunc(d.Servers, func(s ServerFacts) bool { return s.Answers && s.Facts.Marker.There })
	if !inUse {
		return
	}
	if d.Topology != evidence.Redlock {
		d.quarantineAlone(add, now)
		return
	}

	var rest, blank []string
	var ends []time.Time
	var voting, unread, waiting int
	admits := d.admits()
	for i := range d.Servers {
		s := &d.Servers[i]
		switch until := s.Resting(now); {
		case !s.Answers && !s.Down:
			unread++
		case !s.Answers || s.Facts.Role == "replica":
		case !admits && s.unadmitted():
			rest = append(rest, s.Name)
		case !until.IsZero():
			rest = append(rest, s.Name)
			ends = append(ends, until)
		case s.unadmitted():
			// It waits for a client to admit it.
			rest = append(rest, s.Name)
			waiting++
		case d.lacksMarker(s):
			blank = append(blank, s.Name)
		case !d.rejectsWrites(*s):
			voting++
		}
	}

	slices.SortFunc(ends, time.Time.Compare)
	missing := d.Quorum - voting
	severity := Low
	effect := ""
	switch {
	case unread > 0 && missing >= 0 && missing <= unread:
		severity = Medium
		effect = " dlock cannot read all the other nodes, so it is unknown whether they form a quorum."
	case missing > 0 && missing-unread <= waiting:
		severity = Medium
		effect = " The next dlock client may have to wait about 13 s. If another node fails before that, dlock clients cannot acquire locks."
	case missing-unread-waiting > len(ends):
		severity = High
		effect = fmt.Sprintf(" dlock clients cannot acquire locks: %d of %d nodes can vote, and the quorum is %d.",
			voting, len(d.Servers), d.Quorum)
	case missing > 0:
		severity = High
		effect = fmt.Sprintf(" dlock clients may be unable to acquire locks %s: %d of %d nodes can vote, and the quorum is %d.",
			until(ends[missing-unread-waiting-1], now), voting, len(d.Servers), d.Quorum)
	case missing == 0:
		severity = Medium
		effect = " The others are the minimum for quorum: if one more fails, dlock clients cannot acquire locks."
	}
	effect += " Clients that use plain SET NX ignore the quarantine."

	restEnd := "until enough other nodes are up"
	blankEnd := "until enough other nodes are up"
	if admits {
		restEnd = "until a dlock client admits " + plural(len(rest), "it", "them")
		blankEnd = "until a dlock client admits " + plural(len(blank), "it", "them")
	}
	if len(ends) > 0 && len(ends) == len(rest) {
		restEnd = until(ends[len(ends)-1], now)
	}

	if len(rest) > 0 {
		add(evidence.FindingQuarantine, severity, rest,
			fmt.Sprintf("%s %s quarantined (restarted or found empty) %s.%s",
				list(rest), plural(len(rest), "is", "are"), restEnd, effect),
			holdersInQuarantine+d.quarantineRemedy(now))
	}
	if len(blank) > 0 {
		add(evidence.FindingForgot, severity, blank,
			fmt.Sprintf("%s %s quarantined (data loss or first start) %s.%s",
				list(blank), plural(len(blank), "is", "are"), blankEnd, effect),
			holdersInQuarantine+d.quarantineRemedy(now)+" To protect the locks of other clients, keep a node that lost data offline for their longest TTL.")
	}
}

// quarantineAlone is for a single server, whose quarantine needs no witnesses and ends by itself.
func (d DeploymentFacts) quarantineAlone(add addFinding, now time.Time) {
	for i := range d.Servers {
		s := &d.Servers[i]
		if end := s.Resting(now); !end.IsZero() {
			add(evidence.FindingQuarantine, High, []string{s.Name},
				fmt.Sprintf("%s is quarantined (restarted or failed over) %s, so dlock clients cannot acquire locks. "+
					"Clients that use plain SET NX ignore the quarantine.", s.Name, until(end, now)),
				"Wait: it ends by itself. A running holder keeps its lock if the server still has it, "+
					"and otherwise tries to put it back.")
		}
	}
}

// quarantineOfCluster finds primaries that have just started. They have no marker, so nothing shows that any client
// waits for them: the finding has a low severity, and the nodes still count as voting.
func (d DeploymentFacts) quarantineOfCluster(add addFinding, now time.Time) {
	mayHaveRunScripts := func(s ServerFacts) bool { return s.Answers && s.Facts.CachedScripts != evidence.Known[int64](0) }
	if !slices.ContainsFunc(d.Servers, mayHaveRunScripts) {
		return
	}

	var young []string
	last := now
	for i := range d.Servers {
		s := &d.Servers[i]
		end := s.Facts.At.Add(dialect.DlockClusterQuarantine - s.Facts.Uptime.Value)
		if !s.Answers || !s.Facts.Uptime.Known || !end.After(now) {
			continue
		}
		young = append(young, s.Name)
		if end.After(last) {
			last = end
		}
	}
	if len(young) > 0 {
		add(evidence.FindingQuarantine, Low, young,
			fmt.Sprintf("%s %s in quarantine (just started) %s, so dlock clients cannot acquire locks there. "+
				"Other libraries, --trust-restarts and the test lock of doctor --probe ignore the quarantine.",
				list(young), plural(len(young), "is", "are"), until(last, now)),
			"Wait: it ends by itself.")
	}
}

// inDoubt reports whether the nodes disagree because dlock's clients have blocked the lock after
// a restart. Unlike other split locks, it may have a holder.
func (c *Case) inDoubt() bool {
	return c.lock.State == Split && slices.ContainsFunc(c.lock.Owners, func(o Owner) bool {
		return o.Name == dialect.DlockInDoubt
	})
}

const (
	doubtText = "After a restart, the nodes could not tell which of several earlier holders may still have this lock. " +
		"dlock clients have blocked it until all of their TTLs have expired."
	doubtAdvice = "A running holder takes the lock back at its next renewal. " +
		"If none is running, use dlock release KEY --owner " + dialect.DlockInDoubt + "."
)
