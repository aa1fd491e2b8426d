package dialect

import (
	_ "embed"
	"errors"
	"strconv"
	"strings"
)

//go:embed gocraft.lua
var gocraftSource string

var gocraftScript = comparing(deniedSource, gocraftSource)

// gocraft is gocraft/work, on which Harbor's job service runs. NAMESPACE:jobs:NAME:lock
// counts the running jobs of a kind, and the hash …:lock_info has each worker pool's
// share. A deleted counter goes below zero when a job ends, and from then on lets too
// many jobs run.
// Its values are not unique: a pool runs one job after another.
type gocraft struct{ repeating }

const (
	gocraftLock   = ":lock"
	gocraftInfo   = "_info" // follows the counter's key
	gocraftPoolID = 24      // hexadecimal digits
)

var errGocraftShares = errors.New("the key appears to count running gocraft/work jobs, " +
	"and deleting it would let too many run at once; " +
	"dlock only subtracts a worker pool's share, and found none in the related :lock_info hash (read with HSCAN)")

func (gocraft) Name() string { return "gocraft-work" }

func (gocraft) Patterns() []string { return []string{"*jobs:*" + gocraftLock} }

// gocraftNamespace returns the prefix of all keys that belong to a counter.
func gocraftNamespace(key string) (string, bool) {
	queue, ok := strings.CutSuffix(key, gocraftLock)
	if !ok {
		return "", false
	}
	if at := strings.LastIndex(queue, ":jobs:"); at >= 0 {
		return queue[:at+1], true
	}
	return "", strings.HasPrefix(queue, "jobs:")
}

// Recognise names no holder: only the hash shows whether the number may be deleted.
func (gocraft) Recognise(e Entry) (Decoded, bool) {
	if _, ok := gocraftNamespace(e.Key); !ok {
		return Decoded{}, false
	}
	running, err := strconv.ParseInt(e.text(), 10, 24) // a larger number is a time or a token
	if err != nil {
		return Decoded{}, false
	}
	return Decoded{Confidence: Likely, Kind: Semaphore, Anonymous: running > 0, Habits: Habits{
		Endless: true,
		Consequence: "the pool's share is subtracted from the counter and its unfinished jobs may be queued again, " +
			"as gocraft/work does for a dead pool; the release is rejected while the pool's heartbeat is live",
	}}, true
}

func (gocraft) LockOf(key string) (Place, bool) {
	if counter, ok := strings.CutSuffix(key, gocraftInfo); ok {
		if _, ok := gocraftNamespace(counter); ok {
			return Place{Lock: counter, Role: RoleInfo, Type: "hash"}, true
		}
	}
	return Place{}, false
}

// Questions asks for a large page, since pools that have ended stay in the hash with 0.
func (gocraft) Questions(e Entry, _ Decoded) [][]string {
	return [][]string{{"HSCAN", e.Key + gocraftInfo, "0", "COUNT", "1000"}}
}

func (gocraft) Learn(e Entry, d *Decoded, answers []any) Extra {
	if len(answers) != 1 {
		return Extra{}
	}
	if d.Anonymous && gocraftAbsent(answers[0]) {
		// An application's own lock with a similar name.
		*d = Decoded{Library: Unknown, Holders: []Holder{{Token: e.Value, Count: 1}}}
		return Extra{}
	}

	page := wordsIn(answers[0]) // the cursor, then pools and shares
	for i := 1; i+1 < len(page) && len(d.Holders) < MaxItems; i += 2 {
		if share, _ := countIn(page[i+1]); share > 0 && isHex(page[i], gocraftPoolID) {
			d.Holders = append(d.Holders, Holder{Token: page[i], Owner: page[i], Count: share})
			d.Confidence = Certain
			d.Anonymous = false
		}
	}
	sortByToken(d.Holders)
	return Extra{}
}

// gocraftAbsent reports a reply that rules the hash out. One script writes counter and hash, so
// they are never on different servers of a cluster.
func gocraftAbsent(answer any) bool {
	if err, ok := answer.(error); ok {
		return strings.HasPrefix(err.Error(), "MOVED ") || strings.HasPrefix(err.Error(), "WRONGTYPE ")
	}
	page := wordsIn(answer)
	return len(page) == 1 && page[0] == "0"
}

func (g gocraft) Release(e Entry, h Holder) (Release, error) {
	switch _, ok := g.Recognise(e); {
	case ok && h.Token == e.Value: // a holder only where Learn has ruled the hash out
		return compareAndDelete(e, h)
	case !ok || !isHex(h.Token, gocraftPoolID):
		return Release{}, errGocraftShares
	}

	namespace, _ := gocraftNamespace(e.Key)
	queue := strings.TrimSuffix(e.Key, gocraftLock)
	return Release{
		script: gocraftScript, reads: 1,
		keys: []string{
			e.Key,
			e.Key + gocraftInfo,
			queue + ":" + h.Token + ":inprogress",
			queue,
			namespace + "worker_pools:" + h.Token,
		},
		args: []string{h.Token, strconv.Itoa(h.Count)},
	}, nil
}

func (gocraft) lostExpiry() string {
	return "The key counts running jobs, and :lock_info has each worker pool's share. " +
		"Never delete the counter, or too many jobs will run at once: release the dead pool's share instead."
}
