package exported

import (
	"encoding/json"

	"dlock/ui/internal/document"
)

// With this query parameter and value, /locks has the short form.
const (
	FormParameter = "form"
	ShortForm     = "evidence"
)

// head is what precedes the locks.
type head struct {
	Schema      int          `json:"schema"`
	Deployments []deployment `json:"deployments"`
}

type deployment struct {
	Name   string `json:"deployment"`
	At     string `json:"at"`
	Target target `json:"target"`
	document.Stated

	// AgeMS is the age of the snapshot when the reply began.
	AgeMS int64 `json:"age_ms"`
	// WatchedMS is for how long the exporter has run. It is nil in the reply of one that is too old to be read.
	WatchedMS    *int64          `json:"watched_ms"`
	StuckAfterMS int64           `json:"stuck_after_ms"`
	Match        []string        `json:"match"`
	Groups       json.RawMessage `json:"groups"`
	// IsIncomplete says that the exporter has not finished its first scan.
	IsIncomplete bool `json:"incomplete,omitempty"`
	// Problems is nil in the reply of 0.26.0 and earlier.
	Problems []problem `json:"problems"`
	// HasMore says that Problems lacks some of those that the query asks about.
	HasMore bool `json:"more_problems,omitempty"`
}

type problem struct {
	Key      string `json:"key"`
	KeyBytes []byte `json:"key_b64,omitempty"`
	Status   string `json:"status"`
	Holder   holder `json:"holder"`
	// LastedMS is how long before the snapshot it began.
	LastedMS int64 `json:"lasted_ms"`
}

type target struct {
	Quorum int      `json:"quorum"`
	Nodes  []server `json:"nodes"`
	Store  string   `json:"store,omitempty"`
	DB     int      `json:"db,omitempty"`
}

type server struct {
	Addr    string `json:"addr"`
	State   string `json:"state"`
	Version string `json:"version"`
	// IDs has hashes of the server's run and of its replication history.
	IDs []string `json:"ids"`
}

type lock struct {
	Deployment    string  `json:"deployment,omitempty"`
	Key           string  `json:"key"`
	KeyBytes      []byte  `json:"key_b64,omitempty"`
	Holder        holder  `json:"holder"`
	TTLMS         *int64  `json:"ttl_ms,omitempty"`
	HeldMS        *int64  `json:"held_ms,omitempty"`
	HeldIsMinimum bool    `json:"held_is_minimum,omitempty"`
	EstimatedMS   *int64  `json:"held_estimate_ms,omitempty"`
	Lease         renewal `json:"lease,omitzero"`
	// NotBeforeMS is how long ago a young hold without a TTL had not begun.
	NotBeforeMS *int64 `json:"not_before_ms,omitempty"`
	// Status is left out if it is the usual one.
	Status string `json:"status,omitempty"`

	// HoldName is that of a lock in another store than Redis.
	HoldName []byte `json:"hold_name,omitempty"`
}

type holder struct {
	Token      string `json:"token"`
	TokenBytes []byte `json:"token_b64,omitempty"`
}

type renewal struct {
	RenewedMS *int64 `json:"renewed_ms,omitempty"`
	PeriodMS  int64  `json:"period_ms,omitempty"`
}

// raw prefers the bytes of a text that is not UTF-8.
func raw(text string, bytes []byte) string {
	if bytes != nil {
		return string(bytes)
	}
	return text
}
