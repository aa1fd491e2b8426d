package dialect

import (
	"cmp"
	_ "embed"
	"encoding/json"
	"strings"
)

//go:embed sidekiq.lua
var sidekiqSource string

var sidekiqScript = comparing(deniedSource, sidekiqSource)

// sidekiqUniqueJobs is sidekiq-unique-jobs: a hash of job ids under the digest
// of what makes a job the same. Up to version 8 a job's value is when it took
// the lock, and there are four keys more; from 9 on it is a description.
type sidekiqUniqueJobs struct{ unique }

const (
	sidekiqPrefix = "uniquejobs:"
	sidekiqLocked = ":LOCKED"
	sidekiqQueued = ":QUEUED"
	sidekiqPrimed = ":PRIMED"
	sidekiqInfo   = ":INFO"
	sidekiqRun    = ":RUN" // ends the digest of a lock that the worker acquires

	sidekiqDigests  = "uniquejobs:digests"
	sidekiqExpiring = "uniquejobs:expiring_digests"
)

func (sidekiqUniqueJobs) Name() string { return "sidekiq-unique-jobs" }

func (sidekiqUniqueJobs) settings(string) Settings { return Settings{TTL: "lock_ttl"} }

func (sidekiqUniqueJobs) Patterns() []string { return []string{sidekiqPrefix + "*" + sidekiqLocked} }

func (sidekiqUniqueJobs) Recognise(e Entry) (Decoded, bool) {
	digest, ok := strings.CutSuffix(e.Key, sidekiqLocked)
	if !ok || !isSidekiqDigest(digest) || e.Type != "hash" || len(e.Items) == 0 {
		return Decoded{}, false
	}
	d := Decoded{Confidence: Likely, Kind: Job, Habits: Habits{
		Endless: true, Enqueued: !strings.HasSuffix(digest, sidekiqRun),
		Consequence: "a second job of the same kind can be queued while the first is still there",
	}}
	if strings.HasPrefix(digest, sidekiqPrefix) {
		d.Confidence = Certain
	}
	for _, i := range e.Items {
		h := Holder{Token: i.Name, Count: 1}
		since := i.Value
		if strings.HasPrefix(i.Value, "{") {
			var job struct {
				Worker string      `json:"worker"`
				Time   json.Number `json:"time"`
			}
			if json.Unmarshal([]byte(i.Value), &job) != nil {
				return Decoded{}, false
			}
			h.Owner, since = job.Worker, job.Time.String()
		}
		if h.Since, ok = seconds(since); !ok || !isHex(i.Name, 24) {
			return Decoded{}, false
		}
		d.Holders = append(d.Holders, h)
	}
	sortByToken(d.Holders)
	return d, true
}

// isSidekiqDigest reports prefix:hash, and that of a job which locks while it
// runs.
func isSidekiqDigest(s string) bool {
	s = strings.TrimSuffix(s, sidekiqRun)
	at := strings.LastIndexByte(s, ':')
	return at > 0 && (isHex(s[at+1:], 32) || isHex(s[at+1:], 64))
}

func (sidekiqUniqueJobs) LockOf(key string) (Place, bool) {
	for _, c := range []struct {
		suffix, kind string
		role         Role
	}{
		{sidekiqQueued, "list", RoleSignal},
		{sidekiqPrimed, "list", RoleQueue},
		{sidekiqInfo, "string", RoleInfo},
	} {
		if digest, found := strings.CutSuffix(key, c.suffix); found && isSidekiqDigest(digest) {
			return Place{Lock: digest + sidekiqLocked, Role: c.role, Type: c.kind}, true
		}
	}
	if strings.HasPrefix(key, sidekiqPrefix) && isSidekiqDigest(key) {
		return Place{Lock: key + sidekiqLocked, Role: RoleInfo, Type: "string"}, true
	}
	return Place{}, false
}

// Questions asks for the beginning of the description that versions up to 8 keep
// beside the lock. The job's arguments follow there, and may be long.
func (sidekiqUniqueJobs) Questions(e Entry, d Decoded) [][]string {
	if len(d.Holders) == 0 || d.Holders[0].Owner != "" {
		return nil
	}
	return [][]string{{"GETRANGE", strings.TrimSuffix(e.Key, sidekiqLocked) + sidekiqInfo, "0", "511"}}
}

// Learn takes the class of the job for its owner.
func (sidekiqUniqueJobs) Learn(_ Entry, d *Decoded, answers []any) Extra {
	if len(answers) != 1 {
		return Extra{}
	}
	info, _ := answers[0].(string)
	_, rest, _ := strings.Cut(info, `"worker":`)
	var worker string
	if json.NewDecoder(strings.NewReader(rest)).Decode(&worker) == nil {
		for n := range d.Holders {
			d.Holders[n].Owner = cmp.Or(d.Holders[n].Owner, worker)
		}
	}
	return Extra{}
}

func (d sidekiqUniqueJobs) Release(e Entry, h Holder) (Release, error) {
	if _, err := known(d, e, h); err != nil {
		return Release{}, err
	}
	value, _ := e.Item(h.Token)
	digest := strings.TrimSuffix(e.Key, sidekiqLocked)
	keys := []string{e.Key, sidekiqDigests}
	if !strings.HasPrefix(value, "{") {
		keys = append(keys, sidekiqExpiring, digest+sidekiqQueued, digest, digest+sidekiqPrimed, digest+sidekiqInfo)
	}
	return Release{script: sidekiqScript, keys: keys, args: []string{h.Token, value, digest}}, nil
}
