package dialect

import (
	"encoding/binary"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
)

// juiceFS keeps the locks of a file in a hash without a TTL: lockf<inode> for flock and
// lockp<inode> for POSIX locks. A field is <session>_<lock owner>, and a session is one mount.
// Its values are not unique: a lock owner is the same for as long as the file is open.
type juiceFS struct{ repeating }

const (
	// juiceRange is the size of one locked range: type, process, start and end, big-endian.
	juiceRange = 24
	// maxJuiceSessions is how many sessions of one lock are looked up.
	maxJuiceSessions = 16
	// maxJuiceScores is how many sessions get a ZSCORE each. More need ZMSCORE, which Redis 6.0 lacks.
	maxJuiceScores = MaxQuestions - 2
)

func (juiceFS) Name() string { return "juicefs" }

func (juiceFS) naming() Naming { return NamesProcess }

func (juiceFS) Patterns() []string { return []string{"lock[fp][0-9]*", "{*}lock[fp][0-9]*"} }

// juiceKey parses a key. On a cluster the prefix is the volume's number in braces.
func juiceKey(key string) (prefix string, posix, ok bool) {
	prefix, rest, _ := strings.Cut(key, "lock")
	tagged := len(prefix) > 2 && prefix[0] == '{' && prefix[len(prefix)-1] == '}'
	hasOtherPrefix := prefix != "" && !tagged
	if hasOtherPrefix || rest == "" || !isDigits(rest[1:]) {
		return "", false, false
	}
	posix = rest[0] == 'p'
	return prefix, posix, posix || rest[0] == 'f'
}

func (juiceFS) Recognise(e Entry) (Decoded, bool) {
	if e.Type != "hash" || len(e.Items) == 0 {
		return Decoded{}, false
	}
	_, posix, ok := juiceKey(e.Key)
	if !ok {
		return Decoded{}, false
	}

	d := Decoded{Confidence: Certain, Kind: ReadWrite, Habits: Habits{
		Endless:     true,
		Consequence: "a process that still has the file open is not notified and may keep writing",
	}}
	for _, i := range e.Items {
		h, ok := juiceHolder(i, posix)
		if !ok {
			return Decoded{}, false
		}
		if h.Mode == "write" && len(e.Items) > 1 {
			d.Kind = Semaphore // each has other ranges of the file
		}
		d.Holders = append(d.Holders, h)
	}
	sortByToken(d.Holders)
	return d, true
}

func juiceHolder(i Item, posix bool) (Holder, bool) {
	session, owner, _ := strings.Cut(i.Name, "_")
	if !isDigits(session) || !isHex(strings.ToLower(owner), 16) {
		return Holder{}, false
	}

	h := Holder{Token: i.Name, Owner: "session " + session, Mode: "read", Count: 1}
	if !posix {
		if i.Value == "W" {
			h.Mode = "write"
		}
		return h, i.Value == "R" || i.Value == "W"
	}

	if i.Value == "" || len(i.Value)%juiceRange != 0 {
		return Holder{}, false
	}
	for one := range slices.Chunk([]byte(i.Value), juiceRange) {
		if binary.BigEndian.Uint32(one) != 0 { // F_RDLCK of Linux
			h.Mode = "write"
		}
		h.PID = int(binary.BigEndian.Uint32(one[4:]) & (1<<31 - 1))
	}
	return h, true
}

// juiceSessions lists the sessions of the holders, each once.
func juiceSessions(d Decoded) (sessions []string) {
	for _, h := range d.Holders {
		if id, _, _ := strings.Cut(h.Token, "_"); !slices.Contains(sessions, id) && len(sessions) < maxJuiceSessions {
			sessions = append(sessions, id)
		}
	}
	return sessions
}

// Questions asks which sessions are registered, and where they run.
func (juiceFS) Questions(e Entry, d Decoded) [][]string {
	prefix, _, _ := juiceKey(e.Key)
	sessions := juiceSessions(d)
	all := prefix + "allSessions"
	if len(sessions) == 0 {
		return nil
	}

	questions := [][]string{{"ZCARD", all}, append([]string{"HMGET", prefix + "sessionInfos"}, sessions...)}
	if len(sessions) > maxJuiceScores {
		return append(questions, append([]string{"ZMSCORE", all}, sessions...))
	}
	for _, id := range sessions {
		questions = append(questions, []string{"ZSCORE", all, id})
	}
	return questions
}

func (juiceFS) Learn(_ Entry, d *Decoded, answers []any) Extra {
	sessions := juiceSessions(*d)
	if len(answers) < 2 {
		return Extra{}
	}

	infos := wordsIn(answers[1])
	scores := answers[2:]
	if len(sessions) > maxJuiceScores && len(scores) == 1 {
		scores, _ = scores[0].([]any)
	}
	// Old versions have no such list, so an empty one says nothing.
	registered, _ := countIn(answers[0])

	d.Holders = slices.Clone(d.Holders)
	for n := range d.Holders {
		h := &d.Holders[n]
		id, _, _ := strings.Cut(h.Token, "_")
		at := slices.Index(sessions, id)
		if at < 0 {
			continue
		}

		var mount struct {
			HostName  string
			ProcessID uint32
		}
		switch {
		case registered > 0 && at < len(scores) && scores[at] == nil:
			h.Owner = "closed session " + id
		case at < len(infos) && json.Unmarshal([]byte(infos[at]), &mount) == nil && mayName(mount.HostName):
			if h.PID == 0 { // flock does not record its process; this is the mount's
				h.PID = int(mount.ProcessID & (1<<31 - 1))
			}
			h.Owner = mount.HostName + ":" + strconv.Itoa(h.PID)
			h.Host = mount.HostName
		}
	}
	return Extra{}
}

// Release removes the field, as an unlock does; waiters poll. The session's index of locked
// files stays, since its other locks may need the entry and JuiceFS removes it with the session.
func (d juiceFS) Release(e Entry, h Holder) (Release, error) {
	return removeHolder(d, e, h)
}
