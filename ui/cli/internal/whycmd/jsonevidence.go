package whycmd

import (
	"time"

	"dlock/inspect"
	"dlock/ui/internal/diagnosis"
	"dlock/ui/internal/document"
	"dlock/ui/internal/text"
)

// jsonFact is a line of evidence, for people.
type jsonFact struct {
	Topic diagnosis.Topic `json:"topic"`
	Text  text.Safe       `json:"text"`
}

func newEvidence(answer diagnosis.Answer) (facts []jsonFact) {
	for _, line := range answer.Stored {
		facts = append(facts, jsonFact{diagnosis.AboutStored, line})
	}
	for _, f := range answer.Evidence {
		facts = append(facts, jsonFact{f.Topic, f.Text})
	}
	return facts
}

// jsonTimes has the age and the TTL of a hold.
type jsonTimes struct {
	AgeMinMS       *int64 `json:"age_min_ms"`
	AgeMaxMS       *int64 `json:"age_max_ms"`
	AgeEstimatedMS *int64 `json:"age_estimated_ms"`
	TTLMS          *int64 `json:"ttl_ms"`
	NoTTL          bool   `json:"no_ttl"`
}

func newTimes(l *inspect.Lock, age inspect.Age, now time.Time) jsonTimes {
	since := func(start time.Time) *int64 {
		if start.IsZero() {
			return nil
		}
		return new(max(0, now.Sub(start).Milliseconds()))
	}
	times := jsonTimes{AgeMinMS: since(age.Latest), AgeMaxMS: since(age.Earliest), AgeEstimatedMS: since(age.Estimated)}
	if l.State != inspect.Expired {
		times.TTLMS = document.RemainingMS(l.Ends(), now)
		times.NoTTL = l.Ends().Never
	}
	return times
}

// jsonFigures is the evidence for programs.
type jsonFigures struct {
	jsonTimes
	Holders       []text.Safe         `json:"holders"`
	HolderAddress *string             `json:"holder_address"`
	HolderAlive   bool                `json:"holder_alive"`
	Renewal       string              `json:"renewal"`
	Waiters       *int                `json:"waiters"`
	LikelyWaiters bool                `json:"likely_waiters"`
	Refused       int                 `json:"refused"`
	WaitingHosts  []string            `json:"waiting_hosts"`
	UsualMS       *int64              `json:"usual_ms"`
	LongestMS     *int64              `json:"longest_ms"`
	Stated        *document.Statement `json:"stated"`
	Standing      *string             `json:"standing"`
}

var renewalWords = [...]string{
	inspect.RenewalUnknown:   "unknown",
	inspect.RenewalNotNeeded: "not-needed",
	inspect.RenewalOnTime:    "on-time",
	inspect.RenewalStopped:   "stopped",
	inspect.RenewalAbsent:    "absent",
}

var standingWords = [...]string{
	inspect.WithinLimit: "within-limit",
	inspect.AgeUnknown:  "age-unknown",
	inspect.PastLimit:   "past-limit",
	inspect.Leading:     "leading",
	inspect.Lapsed:      "lapsed",
}

func newFigures(w diagnosis.Writer, c diagnosis.Case) *jsonFigures {
	f := w.Figures(c)
	out := &jsonFigures{
		jsonTimes:     newTimes(c.Lock, f.Age, w.Snapshot.At),
		Holders:       append([]text.Safe{}, f.Holders...),
		HolderAddress: document.Text(f.HolderAddr),
		HolderAlive:   c.Holder.Alive(),
		Renewal:       renewalWords[c.Holder.Renewal],
		LikelyWaiters: f.Waiters == 0 && c.Demand.Any(),
		Refused:       f.Refused,
		WaitingHosts:  append([]string{}, document.Texts(f.WaitingHosts)...),
		Standing:      document.OrNull(standingWords[c.Standing]),
	}
	if c.Holder.RenewedByWaiters {
		out.Renewal = "by-waiters"
	}
	if f.Waiters > 0 || f.SeesWaiters {
		out.Waiters = &f.Waiters
	}
	if c.Usual.Known {
		out.UsualMS = new(c.Usual.P50.Milliseconds())
		out.LongestMS = new(c.Usual.Longest.Milliseconds())
	}
	if c.Lock.Stated != nil {
		out.Stated = new(document.StatementOf(c.Lock.Stated))
	}
	return out
}

// jsonHeld is a key that stays held, and was not seen to block work.
type jsonHeld struct {
	document.Key
	DB        int       `json:"db"`
	MayBeData bool      `json:"may_be_data"`
	Renewed   bool      `json:"renewed"`
	Note      text.Safe `json:"note"`
	jsonTimes
}

func newStillHeld(s *diagnosis.Survey) (all []jsonHeld) {
	for _, held := range s.Held().Keys(s.At) {
		all = append(all, jsonHeld{
			Key:       document.KeyOf(held.Lock.ID.Key),
			MayBeData: !held.Lock.IsCertain(),
			Renewed:   held.Renews,
			Note:      held.Note,
			jsonTimes: newTimes(held.Lock, held.Age, s.At),
		})
	}
	return all
}
