package document

import (
	"bytes"
	"time"

	"dlock/inspect"
)

// jsonTraceResult is the trace result of a lock that the live view has sampled.
type jsonTraceResult struct {
	At             timestamp    `json:"at"`
	TracedMS       int64        `json:"heard_ms"`
	Acquisitions   int          `json:"acquisitions"`
	FailedAttempts int          `json:"failed_attempts"`
	Counted        bool         `json:"waiters_counted"`
	Holders        []jsonClient `json:"holders"`
	Waiters        []jsonClient `json:"waiters"`
	Continuous     bool         `json:"continuous"`
	WaitMS         int64        `json:"wait_p50_ms"`
}

type jsonClient struct {
	Addr    string    `json:"addr"`
	User    *string   `json:"user"`
	Name    *string   `json:"name"`
	Library *string   `json:"library"`
	Certain bool      `json:"certain"`
	Closed  bool      `json:"connection_closed"`
	At      timestamp `json:"at"`
	token
	Count     int  `json:"count"`
	Unchecked bool `json:"connection_unchecked"`
}

func (t *jsonText) traceResult(l *inspect.Lock) {
	clients := func(all []inspect.TracedClient) []jsonClient {
		out := make([]jsonClient, len(all))
		for i, c := range all {
			out[i] = jsonClient{
				Addr: Prose(c.Addr), User: Text(c.User), Name: Text(c.Name), Library: Text(c.Library),
				Certain: c.Certain, Closed: c.Closed, At: timestamp(c.At), Count: c.Count,
				Unchecked: c.Unchecked,
			}
			if c.Token != "" {
				value, b64 := Bytes(l.ReleaseToken(c.Token))
				out[i].token = token{&value, b64}
			}
		}
		return out
	}
	h := l.TraceResult
	out := new(bytes.Buffer)
	// These values always can be written.
	_ = Write(out, jsonTraceResult{
		At:             timestamp(h.At),
		TracedMS:       h.For.Milliseconds(),
		Acquisitions:   h.Acquisitions,
		FailedAttempts: h.FailedAttempts,
		Counted:        h.Counted,
		Holders:        clients(h.Holders),
		Waiters:        clients(h.Waiters),
		Continuous:     h.Continuous,
		WaitMS:         h.Wait.Milliseconds(),
	}, false)
	t.b = append(member(t.b, "heard"), bytes.TrimSpace(out.Bytes())...)
}

// traceResult is the inverse of [jsonText.traceResult].
func (j *jsonTraceResult) traceResult() *inspect.TraceResult {
	if j == nil {
		return nil
	}
	clients := func(all []jsonClient) (out []inspect.TracedClient) {
		for _, c := range all {
			out = append(out, inspect.TracedClient{
				Addr: c.Addr, User: valueOf(c.User), Name: valueOf(c.Name), Library: valueOf(c.Library),
				Certain: c.Certain, Closed: c.Closed, At: time.Time(c.At), Token: c.raw(), Count: c.Count,
				Unchecked: c.Unchecked,
			})
		}
		return out
	}
	return &inspect.TraceResult{
		At:             time.Time(j.At),
		For:            ofMillis(j.TracedMS),
		Acquisitions:   j.Acquisitions,
		FailedAttempts: j.FailedAttempts,
		Counted:        j.Counted,
		Holders:        clients(j.Holders),
		Waiters:        clients(j.Waiters),
		Continuous:     j.Continuous,
		Wait:           ofMillis(j.WaitMS),
	}
}
