package whocmd

import (
	"time"

	"dlock/inspect"
	"dlock/inspect/trace"
	"dlock/inspect/who"
	"dlock/lockcore/node"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/internal/document"
	"dlock/ui/internal/holder"
)

// jsonReport is described by docs/who.schema.json.
type jsonReport struct {
	document.Head
	Complete  bool           `json:"complete"`
	CutShort  bool           `json:"cut_short"`
	Truncated bool           `json:"truncated"`
	ElapsedMS int64          `json:"elapsed_ms"`
	PlannedMS *int64         `json:"planned_ms"`
	Log       *string        `json:"log"`
	Findings  []jsonFinding  `json:"findings"`
	Incidents []jsonIncident `json:"incidents"`
	Capture   *jsonCapture   `json:"capture"`
	Polling   *jsonPolling   `json:"polling"`
	Servers   []jsonServer   `json:"servers"`
	Locks     []jsonLock     `json:"locks"`
}

type jsonFinding struct {
	ID string `json:"id"`
	document.Key
	DB         int        `json:"db"`
	Severity   string     `json:"severity"`
	Confidence string     `json:"confidence"`
	Count      int        `json:"count"`
	Clients    []string   `json:"clients"`
	OverlapUS  *int64     `json:"overlap_us"`
	Summary    string     `json:"summary"`
	Evidence   []jsonStep `json:"evidence"`
	Fix        string     `json:"fix"`
}

type jsonIncident struct {
	At string `json:"at"`
	ID string `json:"id"`
	document.Key
	DB         int      `json:"db"`
	Group      string   `json:"group"`
	Severity   string   `json:"severity"`
	Confidence string   `json:"confidence"`
	Count      int      `json:"count"`
	Victim     *string  `json:"victim"`
	Clients    []string `json:"clients"`
	Summary    string   `json:"summary"`
}

type jsonStep struct {
	At     string  `json:"at"`
	Client *string `json:"client"`
	Text   string  `json:"text"`
}

type jsonCapture struct {
	Oversized int  `json:"oversized_lines"`
	Damaged   int  `json:"damaged_lines"`
	Cut       bool `json:"cut"`
}

type jsonPolling struct {
	Holds    int   `json:"holds"`
	BlindMS  int64 `json:"blind_ms"`
	DeniedMS int64 `json:"denied_ms"`
}

type jsonHold struct {
	Start       string        `json:"start"`
	StartSeen   bool          `json:"start_seen"`
	Addr        *string       `json:"addr"`
	End         *string       `json:"end"`
	Ending      *trace.Ending `json:"ending"`
	DeletedBy   *string       `json:"deleted_by"`
	LateRelease *string       `json:"late_release"`
	EndInferred bool          `json:"end_inferred,omitempty"`
}

// stamp is "" for the zero time.
func stamp(at time.Time) string {
	if at.IsZero() {
		return ""
	}
	return at.UTC().Format("2006-01-02T15:04:05.000Z")
}

type jsonServer struct {
	Name      string  `json:"name"`
	Addr      string  `json:"addr"`
	TracedMS  int64   `json:"heard_ms"`
	Commands  int     `json:"commands"`
	Bytes     int64   `json:"bytes"`
	Throttled bool    `json:"throttled"`
	Error     *string `json:"error"`
}

type jsonLock struct {
	document.Key
	DB              int            `json:"db"`
	State           inspect.State  `json:"state"`
	Node            string         `json:"node"`
	TracedMS        int64          `json:"heard_ms"`
	Holders         []jsonHolder   `json:"holders"`
	Waiters         []jsonWaiter   `json:"waiters"`
	WaitedMS        int64          `json:"waited_ms"`
	FailedAttempts  int            `json:"failed_attempts"`
	WithoutQuorum   int            `json:"attempts_without_quorum,omitempty"`
	Refused         int            `json:"refused"`
	Acquisitions    int            `json:"acquisitions"`
	Rate            float64        `json:"acquisitions_per_second"`
	Acquirers       []jsonAcquirer `json:"acquirers"`
	DeletedByOthers int            `json:"deleted_by_others"`
	Hold            *jsonTimes     `json:"hold"`
	Wait            *jsonTimes     `json:"wait"`
	Holds           []jsonHold     `json:"holds"`
}

type jsonClient struct {
	Addr       string         `json:"addr"`
	Host       string         `json:"host"`
	User       *string        `json:"user"`
	Name       *string        `json:"name"`
	Library    *string        `json:"library"`
	Connection who.Connection `json:"connection"`
	Certainty  who.Certainty  `json:"certainty"`
	AgeMS      int64          `json:"age_ms"`
}

type jsonHolder struct {
	jsonClient
	Evidence who.Evidence  `json:"evidence"`
	Check    *holder.State `json:"check"`
}

type jsonWaiter struct {
	jsonClient
	Count       int `json:"count"`
	Attempts    int `json:"attempts"`
	Connections int `json:"connections"`
}

type jsonAcquirer struct {
	Host  string `json:"host"`
	Count int    `json:"count"`
}

type jsonTimes struct {
	Count      int   `json:"count"`
	P50        int64 `json:"p50_us"`
	P50AtLeast bool  `json:"p50_is_minimum"`
	Max        int64 `json:"max_us"`
	MaxAtLeast bool  `json:"max_is_minimum"`
}

func newDocument(r result, secrets node.Secrets, complete bool) jsonReport {
	doc := jsonReport{
		Head:      document.HeadAt(r.At),
		Complete:  complete,
		Truncated: r.Truncated || r.MoreFindings || r.DroppedIncidents > 0,
		CutShort:  r.cutShort != nil,
		ElapsedMS: r.At.Sub(r.Began).Milliseconds(),
		PlannedMS: document.OrNull(r.planned.Milliseconds()),
		Log:       document.Text(r.log),
		Findings:  []jsonFinding{},
		Incidents: []jsonIncident{},
		Servers:   []jsonServer{},
		Locks:     []jsonLock{},
	}
	if c := r.capture; c != nil {
		doc.Capture = &jsonCapture{c.Oversized, c.Damaged, c.Cut}
	}
	if c := r.Polling; c != nil {
		doc.Polling = &jsonPolling{c.Holds, c.Blind.Milliseconds(), c.Denied.Milliseconds()}
	}

	for _, f := range r.Findings {
		out := jsonFinding{
			ID:         f.ID,
			Key:        document.KeyOf(f.Key),
			DB:         f.DB,
			Severity:   f.Severity,
			Confidence: who.ConfidenceWord(f.Confidence),
			Count:      f.Count,
			Clients:    append([]string{}, f.Clients...),
			OverlapUS:  document.OrNull(f.Overlap.Microseconds()),
			Summary:    f.Summary,
			Evidence:   []jsonStep{},
			Fix:        f.Fix,
		}
		for _, s := range f.Evidence {
			out.Evidence = append(out.Evidence, jsonStep{stamp(s.At), document.Text(s.Client), document.Prose(s.Text)})
		}
		doc.Findings = append(doc.Findings, out)
	}

	for _, in := range notWithdrawn(r.Report) {
		doc.Incidents = append(doc.Incidents, jsonIncident{
			At:         stamp(in.At),
			ID:         in.ID,
			Key:        document.KeyOf(in.Key),
			DB:         in.DB,
			Group:      document.Prose(in.Group),
			Severity:   in.Severity,
			Confidence: who.ConfidenceWord(in.Confidence),
			Count:      in.Count,
			Victim:     document.Text(in.Victim),
			Clients:    append([]string{}, in.Clients...),
			Summary:    in.Summary,
		})
	}

	for _, s := range r.Servers {
		doc.Servers = append(doc.Servers, jsonServer{
			document.Prose(s.Name), document.Prose(s.Addr), s.TracedFor.Milliseconds(), s.Commands, s.Bytes, s.Throttled,
			document.Text(secrets.Redact(cmdutil.ErrorText(s.Err))),
		})
	}
	for _, l := range r.Locks {
		doc.Locks = append(doc.Locks, newLock(r, l))
	}
	return doc
}

func newLock(r result, l who.Lock) jsonLock {
	client := func(c who.Client, certainty who.Certainty, lastSeen time.Time) jsonClient {
		return jsonClient{
			c.Addr, c.Host(), document.Text(c.User), document.Text(c.Name), document.Text(c.Library),
			c.Connection, certainty, max(0, r.At.Sub(lastSeen).Milliseconds()),
		}
	}

	out := jsonLock{
		Key:             document.KeyOf(l.Key),
		DB:              l.DB,
		State:           l.State.State,
		Node:            document.Prose(l.Node),
		TracedMS:        l.TracedFor.Milliseconds(),
		Holders:         []jsonHolder{},
		Waiters:         []jsonWaiter{},
		Acquirers:       []jsonAcquirer{},
		Holds:           []jsonHold{},
		WaitedMS:        l.Waited.Milliseconds(),
		FailedAttempts:  l.FailedAttempts,
		Acquisitions:    l.Acquisitions,
		Rate:            l.Rate(),
		Hold:            newTimes(l.Hold),
		Wait:            newTimes(l.Wait),
		DeletedByOthers: l.DeletedByOthers,
	}
	if h, running := l.Running(); running {
		out.Refused = h.Refused.Count
	}

	for _, a := range l.WithoutQuorum {
		out.WithoutQuorum += a.Count
	}

	for _, h := range l.Holders {
		check := document.OrNull(r.answers[holdID{l.Key, h.TokenHash}].State)
		out.Holders = append(out.Holders, jsonHolder{client(h.Client, h.Certainty, h.At), h.Evidence, check})
	}
	for _, w := range l.Waiters {
		waiter := jsonWaiter{client(w.Client, w.Certainty, w.Last), w.Count, w.Attempts, w.Connections}
		out.Waiters = append(out.Waiters, waiter)
	}
	for _, h := range l.Holds {
		out.Holds = append(out.Holds, jsonHold{
			stamp(h.Start), h.StartSeen, document.Text(h.Addr), document.Text(stamp(h.End)), document.OrNull(h.Ending),
			document.Text(h.DeletedBy), document.Text(stamp(h.LateRelease)), h.EndInferred,
		})
	}
	for _, a := range l.Acquirers {
		out.Acquirers = append(out.Acquirers, jsonAcquirer(a))
	}
	return out
}

func newTimes(t trace.Times) *jsonTimes {
	if t.N == 0 {
		return nil
	}
	return &jsonTimes{t.N, t.P50.Microseconds(), t.P50.AtLeast, t.Max.Microseconds(), t.Max.AtLeast}
}
