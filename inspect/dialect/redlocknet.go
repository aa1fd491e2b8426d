package dialect

import "slices"

// redlockNet is RedLock.net, which writes the same as pottery does.
type redlockNet struct{ uniqueText }

func (redlockNet) Name() string { return "redlock.net" }

func (redlockNet) Patterns() []string { return []string{"redlock:*"} }

func (redlockNet) usual() Habits { return Habits{Recreates: true} }

func (r redlockNet) Recognise(e Entry) (Decoded, bool) {
	if _, ok := under(e.Key, "redlock:"); !ok || !isUUID4(e.text()) {
		return Decoded{}, false
	}
	d := among(e, Likely, Holder{}, r.Name(), "pottery")
	d.Candidates = slices.Clone(underRedlock)
	return d, true
}

func (redlockNet) Release(e Entry, h Holder) (Release, error) { return deleteAndWake(e, h) }
