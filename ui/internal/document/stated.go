package document

import (
	"io"
	"time"

	"dlock/inspect"
)

// Stated is what a document says of the user's statements. Without any it adds no member.
type Stated struct {
	Statements []Statement  `json:"statements,omitempty"`
	Leaders    []Leadership `json:"leaders,omitempty"`
}

// Statement is an [inspect.Statement] in JSON.
type Statement struct {
	Glob      string `json:"glob"`
	MaxHoldMS int64  `json:"max_hold_ms,omitempty"`
	AnyLength bool   `json:"any_length,omitempty"`
	Leaders   *int   `json:"leaders,omitempty"`
	// LeaderGlob is only for the statement of a lock.
	LeaderGlob string `json:"leader_glob,omitempty"`
	// LastSeenMS is how long ago an exporter last saw one of its locks. Only the short form of /locks has it.
	LastSeenMS *int64 `json:"last_seen_ms,omitempty"`
}

// Leadership is an [inspect.Leadership] in JSON. It has durations, so that a reader's clock does not matter.
type Leadership struct {
	Glob             string       `json:"glob"`
	Stated           int          `json:"stated"`
	Leading          int          `json:"leading"`
	MissingMS        *int64       `json:"missing_ms"`
	MissingIsMinimum bool         `json:"missing_is_minimum"`
	Unread           bool         `json:"unread"`
	Problem          bool         `json:"problem"`
	Lapsed           []jsonLapsed `json:"not_renewed"`
}

type jsonLapsed struct {
	Key
	TTLMS int64 `json:"ttl_ms"`
}

// StatedOf describes the statements and the leaders of a snapshot.
func StatedOf(s *inspect.Snapshot) (out Stated) {
	for i := range s.Statements {
		out.Statements = append(out.Statements, StatementOf(&s.Statements[i]))
	}
	for _, l := range s.Leaders {
		out.Leaders = append(out.Leaders, LeadershipOf(l, s.At))
	}
	return out
}

// StatementOf describes one statement.
func StatementOf(s *inspect.Statement) Statement {
	limit, _ := s.Limit()
	return Statement{
		Glob:       Prose(s.Glob),
		MaxHoldMS:  limit.Milliseconds(),
		AnyLength:  s.MaxHold == inspect.AnyLength,
		Leaders:    maybeNull(s.Leaders, same[int]),
		LeaderGlob: Prose(s.LeaderGlob),
	}
}

// LeadershipOf describes the leaders of one statement. Pass the time of the snapshot.
func LeadershipOf(l inspect.Leadership, now time.Time) Leadership {
	out := Leadership{
		Glob: Prose(l.Glob), Stated: l.Stated, Leading: l.Leading, Lapsed: []jsonLapsed{},
		MissingIsMinimum: l.MissingIsMinimum, Unread: l.Unread, Problem: l.IsProblem(now),
	}
	if !l.MissingSince.IsZero() {
		out.MissingMS = new(l.MissingFor(now).Milliseconds())
	}
	for _, one := range l.Lapsed {
		out.Lapsed = append(out.Lapsed, jsonLapsed{KeyOf(one.Key), max(0, one.Expiry.Sub(now)).Milliseconds()})
	}
	return out
}

// WriteMissingLeader prints the line of ls -o jsonl for a statement that has too few leaders.
func WriteMissingLeader(w io.Writer, deployment string, l inspect.Leadership, now time.Time) error {
	line := struct {
		Head
		Deployment    string     `json:"deployment,omitempty"`
		MissingLeader Leadership `json:"missing_leader"`
	}{HeadAt(now), deployment, LeadershipOf(l, now)}
	return Write(w, line, false)
}

// stated writes a lock's statement as a [Statement] is written.
func (t *jsonText) stated(s *inspect.Statement) {
	if s == nil {
		return
	}
	t.begin("stated", '{')
	t.prose("glob", s.Glob)
	limit, isLimited := s.Limit()
	if isLimited {
		t.number("max_hold_ms", limit.Milliseconds())
	}
	t.truthIf("any_length", s.MaxHold == inspect.AnyLength)
	if s.IsLeader() {
		t.number("leaders", int64(s.Leaders.Value))
	}
	if s.LeaderGlob != "" {
		t.prose("leader_glob", s.LeaderGlob)
	}
	t.end('}')
}

// addTo is the inverse of [StatedOf], for a snapshot that has its time.
func (d Stated) addTo(s *inspect.Snapshot) {
	for i := range d.Statements {
		s.Statements = append(s.Statements, *d.Statements[i].statement())
	}
	for _, j := range d.Leaders {
		l := inspect.Leadership{
			Glob: j.Glob, Stated: j.Stated, Leading: j.Leading,
			MissingIsMinimum: j.MissingIsMinimum, Unread: j.Unread,
		}
		if j.MissingMS != nil {
			l.MissingSince = s.At.Add(-ofMillis(*j.MissingMS))
		}
		for _, one := range j.Lapsed {
			l.Lapsed = append(l.Lapsed, inspect.LapsedLeader{Key: one.raw(), Expiry: s.At.Add(ofMillis(one.TTLMS))})
		}
		s.Leaders = append(s.Leaders, l)
	}
}

// statement returns nil for nil.
func (j *Statement) statement() *inspect.Statement {
	if j == nil {
		return nil
	}
	s := &inspect.Statement{Glob: j.Glob, MaxHold: ofMillis(j.MaxHoldMS), Leaders: maybeOf(j.Leaders, same[int])}
	s.LeaderGlob = j.LeaderGlob
	if j.AnyLength {
		s.MaxHold = inspect.AnyLength
	}
	return s
}
