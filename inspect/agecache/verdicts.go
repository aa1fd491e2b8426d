package agecache

import (
	"cmp"
	"encoding/json"
	"io"
	"maps"
	"os"
	"slices"
	"sync"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
)

// One read shows neither waiters nor, while they keep accessing the key, an age. This file keeps what dlock why has
// found about a stuck hold, so that the next ls or get does not contradict it.

const (
	// verdictsFile has the stuck holds of a deployment, as a JSON object of verdicts by hash.
	verdictsFile = "verdicts"
	// verdictRetention is short, since no later read can tell whether the clients still wait.
	verdictRetention = 5 * time.Minute
	// maxVerdicts keeps the file below the size that is read.
	maxVerdicts = 1000
)

// Verdict is the status of one hold, with the evidence that it rests on. It has no text, which could quote a value.
type Verdict struct {
	At          time.Time          `json:"at"`
	Status      inspect.StatusName `json:"status"`
	Unconfirmed bool               `json:"unconfirmed,omitzero"`
	Findings    []savedFinding     `json:"findings"` // the cause first
	// Key is a hash of the key alone.
	Key int64 `json:"key,omitzero"`
	// Expires is zero for a hold without a TTL.
	Expires   time.Time `json:"expires,omitzero"`
	Estimated time.Time `json:"estimated,omitzero"`
	Refused   int       `json:"refused,omitzero"`
	AtOnce    bool      `json:"at_once,omitzero"`
	// Waiters is set only if the status needs their number.
	Waiters int `json:"waiters,omitzero"`
}

type savedFinding struct {
	ID          string           `json:"id"`
	Severity    inspect.Severity `json:"severity"`
	Unconfirmed bool             `json:"unconfirmed,omitzero"`
}

// Verdicts are the recent ones of a deployment.
type Verdicts map[holdHash]Verdict

// Verdicts reads the file.
func (c *Cache) Verdicts() Verdicts {
	var all Verdicts
	if !readJSON(c.currentFile(verdictsFile, 0), &all) || all == nil {
		return Verdicts{}
	}
	maps.DeleteFunc(all, func(_ holdHash, v Verdict) bool {
		return c.now().Sub(v.At).Abs() > verdictRetention || !v.Found().Problem()
	})
	return all
}

// SaveVerdicts notes which of the observed locks are stuck, and drops the verdicts of the others.
func (c *Cache) SaveVerdicts(at time.Time, observed []*inspect.Lock) error {
	all := c.Verdicts()
	hadAny := len(all) > 0
	for _, l := range observed {
		h, isHeld := presentHold(l)
		if !isHeld {
			continue
		}
		delete(all, h)
		v, isStuck := verdictOf(l, at)
		if isStuck && len(all) < maxVerdicts {
			all[h] = v
		}
	}
	if !hadAny && len(all) == 0 {
		return nil
	}
	return all.write(c.currentFile(verdictsFile, 0))
}

func (all Verdicts) write(file string) error {
	return replaceFile(file, func(w io.Writer) error { return json.NewEncoder(w).Encode(all) })
}

// loadedVerdicts spares a release of many locks from parsing the file for each of them.
type loadedVerdicts struct {
	mu   sync.Mutex
	file os.FileInfo // as it was when all was read
	all  Verdicts
	keys map[int64]bool
}

// dropVerdicts removes the verdicts on a key from the file at once, since a live view may run for hours more. It goes
// by the key, because the release of an entry has another token than the hold.
func (c *Cache) dropVerdicts(id inspect.ID) {
	file := c.currentFile(verdictsFile, 0)
	loaded := &c.verdicts
	loaded.mu.Lock()
	defer loaded.mu.Unlock()
	info, err := os.Stat(file)
	if err != nil {
		return
	}
	if !isUnchanged(loaded.file, info) {
		loaded.file = info
		loaded.all = c.Verdicts()
		loaded.keys = make(map[int64]bool)
		for _, v := range loaded.all {
			loaded.keys[v.Key] = true
		}
	}

	key := hashOfKey(id)
	if !loaded.keys[key] {
		return
	}
	maps.DeleteFunc(loaded.all, func(_ holdHash, v Verdict) bool { return v.Key == key })
	_ = loaded.all.write(file) // an unwritable folder must not stop a release
}

// presentHold leaves out the other stores, which list their waiters at each read.
func presentHold(l *inspect.Lock) (h holdHash, ok bool) {
	if !l.OnRedis() || l.State != inspect.Held || len(l.Holders()) != 1 {
		return 0, false
	}
	return hashOfHold(l.ID, l.StoredToken(l.Owners[0].Token)), true
}

func verdictOf(l *inspect.Lock, at time.Time) (v Verdict, isStuck bool) {
	cause, isStuck := l.StuckFinding()
	if !isStuck {
		return v, false
	}
	status := l.Status()
	v = Verdict{
		At:          at,
		Key:         hashOfKey(l.ID),
		Status:      status.Name,
		Unconfirmed: status.Unconfirmed,
		Findings:    []savedFinding{{cause.ID, cause.Severity, cause.Unconfirmed}},
		Expires:     l.Expiry.At,
		Estimated:   l.EstimatedSince,
		Refused:     l.Assess(nil, at).Demand.Refused, // the count that why prints
		AtOnce:      l.RefusedAtOnce,
	}
	for _, f := range l.Findings {
		if f.ID == evidence.FindingLikelyWaiters && f.ID != cause.ID {
			v.Findings = append(v.Findings, savedFinding{f.ID, f.Severity, f.Unconfirmed})
		}
	}
	if l.Blocking() {
		v.Waiters = l.Waiters.Value
	}
	return v, true
}

// Of returns the verdict on a lock's present token.
func (all Verdicts) Of(l *inspect.Lock) (Verdict, bool) {
	h, isHeld := presentHold(l)
	v, found := all[h]
	return v, isHeld && found
}

// Found is the status that the hold had.
func (v Verdict) Found() inspect.Status {
	if v.Unconfirmed {
		return inspect.StatusNamed(v.Status + "?")
	}
	return inspect.StatusNamed(v.Status)
}

// isSameHold needs both a random token and an unchanged expiry. Workers that write 1 may share a fixed
// deadline, and a process may use one UUID for all its jobs. One read cannot tell a renewal from the next of those.
func (v Verdict) isSameHold(l *inspect.Lock) bool {
	if !looksRandom(l) || v.Expires.IsZero() || l.Expiry.Never {
		return false
	}
	return l.Expiry.At.Sub(v.Expires).Abs() <= evidence.SlowReplySlack
}

// Restore returns a copy of a lock that was read once, with the verdict's evidence. The findings get the text and the
// advice. It returns nil if this may be another hold, or if the evidence no longer gives that status.
func (v Verdict) Restore(read *inspect.Lock, message, advice string) *inspect.Lock {
	if !v.isSameHold(read) {
		return nil
	}
	l := *read
	l.EstimatedSince = cmp.Or(l.EstimatedSince, v.Estimated)
	if !l.Waiters.Known { // a library's own queue is newer evidence
		l.Refused = v.Refused
		l.RefusedAtOnce = v.AtOnce
		l.Waiters = inspect.Maybe[int]{Value: v.Waiters, Known: v.Waiters > 0}
	} else if l.Waiters.Value == 0 && v.Status == inspect.StatusBlocking {
		return nil
	}

	// Clients were seen to use the key as a lock, whatever it looks like.
	l.Flags = slices.DeleteFunc(slices.Clone(l.Flags), func(f inspect.Flag) bool {
		return f == inspect.Perhaps || f == inspect.Data
	})
	replaced := []string{evidence.FindingPerhaps, evidence.FindingData}
	l.Findings = nil
	for _, f := range v.Findings {
		replaced = append(replaced, f.ID)
		l.Findings = append(l.Findings, inspect.Finding{
			ID:          f.ID,
			Severity:    f.Severity,
			Unconfirmed: f.Unconfirmed,
			Text:        message,
			Advice:      advice,
		})
	}
	for _, f := range read.Findings {
		if !slices.Contains(replaced, f.ID) {
			l.Findings = append(l.Findings, f)
		}
	}
	slices.SortStableFunc(l.Findings, func(a, b inspect.Finding) int { return a.Severity.Rank() - b.Severity.Rank() })
	if l.Status() != v.Found() {
		return nil
	}
	return &l
}
