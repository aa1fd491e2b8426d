package dialect

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/lockcore"
	"dlock/lockcore/node"
)

var (
	//go:embed delete.lua
	deleteSource string
	//go:embed unchanged.lua
	unchangedSource string
	//go:embed delete_unchanged.lua
	deleteUnchangedSource string
	//go:embed whydenied.lua
	whyDeniedSource string
)

// Scripts are made once, since they carry the hash that EVALSHA needs.
var (
	deleteScript    = newScript(deleteSource).withStrict(func() string { return deleteUnchangedSource })
	whyDeniedScript = newScript(deniedSource, whyDeniedSource)
)

// script is a Lua script. It is built on first use, since most runs of dlock release nothing.
type script struct {
	build *func() builtScript // a pointer, so that scripts can be compared
	// strict is the one that also compares how long the holder's part has to
	// live; nil where there is none.
	strict *script
}

// builtScript is the form in which a script is both sent and shown.
type builtScript struct {
	text string
	eval string // the start of its commands, which a large release builds by the thousand
	run  *redis.Script
}

func newScript(sources ...string) script {
	return scriptOf(func() string { return strings.Join(sources, "") })
}

// scriptOf is only for the initialisers of package variables, since it adds to operatorScripts.
func scriptOf(source func() string) script {
	s := script{build: new(sync.OnceValue(func() builtScript { return buildScript(source()) }))}
	operatorScripts = append(operatorScripts, s)
	return s
}

func (s script) built() builtScript {
	if s.build == nil { // that of the zero Release
		return builtScript{}
	}
	return (*s.build)()
}

// withStrict adds the strict script, of a source that asks compare
// whether the entry is the one that was seen.
func (s script) withStrict(source func() string) script {
	s.strict = new(scriptOf(func() string { return compareSource + unchangedSource + source() }))
	return s
}

// comparing makes a script of a source that asks compare before it writes.
func comparing(parts ...string) script {
	source := func() string { return strings.Join(parts, "") }
	return scriptOf(func() string { return compareSource + source() }).withStrict(source)
}

// buildScript drops comments and line breaks, so that what a person reads in a
// plan is one line and still the very text that goes to the server.
func buildScript(source string) builtScript {
	var parts []string
	for line := range strings.Lines(source) {
		code, _, _ := strings.Cut(line, "--")
		if code = strings.TrimSpace(code); code != "" {
			parts = append(parts, code)
		}
	}
	text := strings.Join(parts, " ")
	return builtScript{text: text, eval: "EVAL " + Quote(text), run: redis.NewScript(text)}
}

// Effect is what a release did on one node.
type Effect int

// The effects. The zero value is no effect that a server reports.
const (
	// Deleted: the entry was the one that was meant and is gone.
	Deleted Effect = iota + 1
	// Gone: there was nothing under the key.
	Gone
	// Other: somebody else's entry is there; it was not touched.
	Other
	// OtherType: the key is of another type; it was not touched.
	OtherType
	// Anew: the same value is there, but was written or renewed since it was
	// looked at; it was not touched. See [Release.Unchanged].
	Anew
	// DeletedAlone: as Deleted, but the keys beside the lock were out of reach, in a slot
	// that is being moved. Only [Release.Send] tells it.
	DeletedAlone
	// Restored: an [Undo] has written the entry again.
	Restored
)

// Release is what has to be sent to one node to free one entry: a script that
// compares before it deletes. It is a value and safe for concurrent use.
type Release struct {
	script script
	keys   []string
	args   []string
	reads  int // how many of the last keys it only reads
	// signal is a list beside the keys that the script may push to, see signal.lua.
	signal string
	// life is which of the keys, counted from 1, lives for as long as the
	// holder's part; 0 for the lock's own.
	life int
	// strict says that the life is compared: the last three of args are for that, see unchanged.lua.
	strict bool
	// alone is what is sent instead where the keys are in an open slot of a cluster,
	// see [lockcore.OpenSlot]; nil if there is nothing.
	alone *Release
	// crossSlot is sent instead, with the first key and the same arguments, if a cluster has the
	// keys in different slots; nil if there is nothing.
	crossSlot *script
	// secret is an argument that Command masks, or "".
	secret string
}

// Keys lists the keys that the release may change, the lock's own first. They
// are raw bytes.
func (r Release) Keys() []string {
	keys := slices.Clone(r.keys[:len(r.keys)-r.reads])
	if r.signal != "" {
		keys = append(keys, r.signal)
	}
	return keys
}

// KeyInOtherSlot returns a key that keeps a cluster from running the release, since its hash slot is not
// that of the lock's own key.
func (r Release) KeyInOtherSlot() (key string, found bool) {
	at := slices.IndexFunc(r.keys, func(key string) bool { return node.Slot(key) != node.Slot(r.keys[0]) })
	if at < 0 {
		return "", false
	}
	return r.keys[at], true
}

// OnCluster returns the release to send to a cluster: without the keys in other hash slots, if it can do
// without them. [Release.Send] also falls back to that, for a proxy that hides its shards, but a rejected
// script ends the connection's WATCH.
func (r Release) OnCluster() Release {
	_, inOtherSlot := r.KeyInOtherSlot()
	if inOtherSlot && r.crossSlot != nil {
		return r.firstKeyOnly()
	}
	return r
}

func (r Release) firstKeyOnly() Release {
	single := Release{script: *r.crossSlot, keys: r.keys[:1], args: r.args, strict: r.strict}
	if r.strict {
		single.script = *r.crossSlot.strict
	}
	return single
}

// orAlone has the release repeat its script with the lock's own key only, if an open slot fails it.
// The script must compare nothing but that key, and must not fail between a write and the removal of the holder.
func (r Release) orAlone() Release {
	r.alone = &Release{script: r.script, keys: r.keys[:1], args: r.args}
	return r
}

// Unchanged returns a release that also compares how long the holder's part has to
// live: no more than most, or for ever if most is negative. It is for tokens that
// repeat, see [Repeats]. ok is false for the zero Release.
func (r Release) Unchanged(most time.Duration) (stricter Release, ok bool) {
	if !r.strict && r.script.strict == nil {
		return r, false
	}
	if r.args = slices.Clone(r.args); !r.strict {
		r.script, r.strict, r.args = *r.script.strict, true, append(r.args, "0", "", "")
	}
	// What was seen is the life of the lock's own key. That of another key is no
	// longer, which says nothing where the lock has no end.
	life, ms := 1, int64(-1)
	if most >= 0 {
		life, ms = max(1, r.life), most.Milliseconds()
	}
	r.args[len(r.args)-2], r.args[len(r.args)-1] = strconv.Itoa(life), strconv.FormatInt(ms, 10)
	if r.alone != nil {
		alone, _ := r.alone.Unchanged(most)
		r.alone = &alone
	}
	return r, true
}

// ExpiringAt has a release of [Release.Unchanged] also compare when the lock expires, by the
// node's clock and to within a second. Unlike a TTL, that stays true however late the release is run.
func (r Release) ExpiringAt(t time.Time) Release {
	if r.strict {
		r.args = slices.Clone(r.args)
		r.args[len(r.args)-3] = strconv.FormatInt(t.UnixMilli(), 10)
	}
	if r.alone != nil {
		r.alone = new(r.alone.ExpiringAt(t))
	}
	return r
}

// Command returns the release as one would type it into redis-cli.
func (r Release) Command() string {
	words := make([]string, 0, 2+len(r.keys)+len(r.args))
	words = append(words, r.script.built().eval, strconv.Itoa(len(r.keys)))
	for _, word := range slices.Concat(r.keys, r.args) {
		if word == r.secret {
			word = Mask(word)
		}
		words = append(words, Quote(word))
	}
	return strings.Join(words, " ")
}

// Run sends the release once: EVALSHA, and EVAL where the server does not know
// the script. The error is the node's, as its client returned it.
func (r Release) Run(ctx context.Context, c redis.Scripter) (Effect, error) {
	args := make([]any, len(r.args))
	for i, a := range r.args {
		args[i] = a
	}
	n, err := r.script.built().run.Run(ctx, c, r.keys, args...).Int64()
	if r.crossSlot != nil && redis.HasErrorPrefix(err, "CROSSSLOT") {
		return r.firstKeyOnly().Run(ctx, c)
	}
	if refused, begun := lockcore.OpenSlot(err); refused && r.alone != nil {
		effect, err := r.alone.Run(ctx, c)
		// A script that was stopped halfway has deleted the lock, and a waiter may have it by now.
		if effect == Deleted || begun && (effect == Gone || effect == Other) {
			effect = DeletedAlone
		}
		return effect, err
	}
	if err != nil && strings.Contains(err.Error(), "can't run this command") { // the server's words before Redis 7.2
		named := r.script.built().text + " '" + strings.Join(r.args, "' '") + "'"
		if why := whyDeniedScript.built().run.Run(ctx, c, r.keys[:1], named).Err(); redis.HasErrorPrefix(why, "NOPERM this user may not run") {
			err = why
		}
	}
	if err != nil {
		return 0, err
	}
	switch n {
	case 1:
		return Deleted, nil
	case 0:
		return Gone, nil
	case -1:
		return Other, nil
	case -2:
		return OtherType, nil
	case -3:
		return Anew, nil
	default:
		return 0, fmt.Errorf("unexpected reply %d from the release script", n)
	}
}

// compareAndDelete is the release of everything that is one string with a
// token in it.
func compareAndDelete(e Entry, h Holder) (Release, error) {
	switch {
	case e.Type != "" && e.Type != "string":
		return Release{}, fmt.Errorf("the key is a %s, not a string; dlock cannot verify its holder", e.Type)
	case !e.HasValue:
		return Release{}, errors.New("the value could not be read, so dlock cannot verify the holder")
	case h.Token != e.Value:
		return Release{}, errors.New("the key now holds a different token")
	}
	return Release{script: deleteScript, keys: []string{e.Key}, args: []string{e.Value}}, nil
}

// KeepsKey reports a library whose key stays after a release, and must stay. Nobody is
// to be told that such a key is deleted.
func KeepsKey(library string) bool { return InsteadOfDelete(library) != "" }

// InsteadOfDelete says what the release of such a library does, "" for other libraries.
func InsteadOfDelete(library string) string {
	switch library {
	case magento{}.Name():
		return "sets the session's lock field to 0"
	case gocraft{}.Name():
		return "subtracts the pool's share from the counter"
	}
	return ""
}
