package dialect

import (
	"crypto/sha1"
	_ "embed"
	"encoding/hex"
	"encoding/json"
	"strconv"
	"strings"
	"time"
)

//go:embed atlantis.lua
var atlantisSource string

var atlantisScript = comparing(atlantisSource)

// atlantis is Atlantis for Terraform. A pull request locks a project and workspace from
// its first plan until it is closed; an operator can lock all applies.
type atlantis struct{ unique }

const atlantisApply = "global/apply/lock"

func (atlantis) Name() string { return "atlantis" }

func (atlantis) Patterns() []string { return []string{"pr/*/*/*", atlantisApply} }

func (atlantis) Recognise(e Entry) (Decoded, bool) {
	switch {
	case e.Key == atlantisApply:
		return atlantisCommand(e)
	case strings.HasPrefix(e.Key, "pr/"):
		return atlantisProject(e)
	}
	return Decoded{}, false
}

func atlantisCommand(e Entry) (Decoded, bool) {
	var lock struct{ LockMetadata struct{ UnixTime int64 } }
	err := json.Unmarshal([]byte(e.text()), &lock)
	since := time.Unix(lock.LockMetadata.UnixTime, 0)
	if err != nil || !plausible(since) {
		return Decoded{}, false
	}
	d := mutex(e, Certain, Holder{Since: since})
	d.Habits = Habits{
		Endless:     true,
		Consequence: "apply is enabled again for all pull requests, although it was disabled on purpose",
	}
	return d, true
}

func atlantisProject(e Entry) (Decoded, bool) {
	var lock struct {
		Project   struct{ RepoFullName string }
		Pull      struct{ Num int }
		User      struct{ Username string }
		Workspace string
		Time      time.Time
	}
	if json.Unmarshal([]byte(e.text()), &lock) != nil {
		return Decoded{}, false
	}
	if lock.Project.RepoFullName == "" || lock.Workspace == "" || !plausible(lock.Time) {
		return Decoded{}, false
	}

	h := Holder{Owner: lock.User.Username, Since: lock.Time.UTC()}
	if lock.Pull.Num > 0 {
		h.Mode = Purpose + "pull request " + strconv.Itoa(lock.Pull.Num)
	}
	d := mutex(e, Certain, h)
	if strings.Contains(e.Value, `"CloneURL"`) {
		// That URL has the password for the repository, and tokens are shown, recorded
		// and audited. SHA-1 is the only digest that a script can compare.
		sum := sha1.Sum([]byte(e.Value))
		d.Holders[0].Token = "sha1:" + hex.EncodeToString(sum[:])
	}
	d.Habits = Habits{
		Endless: true, Careless: true,
		Consequence: "the pull request keeps its plan, which an atlantis unlock comment would discard",
	}
	return d, true
}

func (a atlantis) Release(e Entry, h Holder) (Release, error) {
	if _, err := known(a, e, h); err != nil {
		return Release{}, err
	}
	if h.Token == e.Value {
		return compareAndDelete(e, h)
	}
	return Release{script: atlantisScript, keys: []string{e.Key}, args: []string{h.Token}}, nil
}
