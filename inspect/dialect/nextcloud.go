package dialect

import "strings"

// nextcloud is the transactional file locking of Nextcloud. The key ends in the MD5 of storage and path; the
// value is "exclusive" in JSON, or the number of readers. The expiry, an hour, is set by a second command.
// Its values are not unique: the value does not identify its holder.
type nextcloud struct{ repeatingText }

const nextcloudFiles = "/lockfiles/"

func (nextcloud) Name() string { return "nextcloud" }

func (nextcloud) Patterns() []string { return []string{"*" + nextcloudFiles + "*"} }

func (nextcloud) Recognise(e Entry) (Decoded, bool) {
	at := len(e.Key) - 32
	if at < 0 || !strings.HasSuffix(e.Key[:at], nextcloudFiles) || !isHex(e.Key[at:], 32) {
		return Decoded{}, false
	}

	d := Decoded{Confidence: Certain, Kind: ReadWrite, Habits: Habits{Careless: true}}
	h := Holder{Token: e.Value, Count: 1}
	switch readers, counted := countIn(e.text()); {
	case e.text() == `"exclusive"`:
		h.Mode = "write"
		d.Habits.Consequence = "only this file is unlocked; other files and the cache are not affected"
	case !counted:
		return Decoded{}, false
	case readers == 0:
		return d, true
	case readers == 1:
		h.Mode = "read"
		h.Owner = "1 reader"
	default:
		h.Mode = "read"
		h.Owner = e.Value + " readers"
		h.Count = readers
		d.Habits.Consequence = "all readers of this file lose their locks, because the key only stores a count"
	}
	d.Holders = []Holder{h}
	return d, true
}

func (nextcloud) lostExpiry() string {
	return "Nextcloud usually sets a one-hour TTL, so the request probably died before setting it: " +
		"a release unlocks only this file, and no FLUSHALL is needed."
}
