package judge

import (
	"fmt"
	"slices"
	"strings"

	"dlock/inspect/dialect"
)

// itemsShown limits how much of a collection is shown.
const itemsShown = 8

// contents returns a sentence, with a leading space, that lists the items of a collection in an unknown
// format: process and job IDs help to find the program that wrote it. It is "" if there is none.
func (c *Case) contents() string {
	if c.masksItems() && !c.isUnconfirmedAndAsked() {
		return ""
	}
	ballots := c.ballots
	n := slices.IndexFunc(ballots, func(b *Ballot) bool {
		return b.wrongType() && len(b.Sample.Reading.Entry().Items) > 0
	})
	if n < 0 {
		return ""
	}
	e := ballots[n].Sample.Reading.Entry()
	var shown []string
	for _, i := range e.Items[:min(itemsShown, len(e.Items))] {
		name, value := c.shownItem(e, i)
		switch {
		case e.Type == "zset":
			shown = append(shown, name+" (score "+value+")")
		case e.Type != "hash":
			shown = append(shown, name)
		case dialect.IsSecretField(i.Name):
			shown = append(shown, name+" (not shown)")
		default:
			shown = append(shown, name+"="+value)
		}
	}
	rest := ""
	if more := len(e.Items) - len(shown); e.Cut {
		rest = " and more"
	} else if more > 0 {
		rest = fmt.Sprintf(" and %d more", more)
	}
	return fmt.Sprintf(" The %s on %s contains %s%s.", e.Type, ballots[n].Node.Name, strings.Join(shown, ", "), rest)
}

// masksItems includes a hash whose token needs no mask only because it is a digest.
func (c *Case) masksItems() bool { return c.masks() || c.track.valueForm == nameValue }

// isUnconfirmedAndAsked leaves out a key that an exporter has made a lock, whose findings others can read.
func (c *Case) isUnconfirmedAndAsked() bool {
	return c.isAssumedLock() && c.track.identity.Is != dialect.Lock
}

// shownItem masks an item of a masked key as a raw read of that key does.
func (c *Case) shownItem(e dialect.Entry, i dialect.Item) (name, value string) {
	if !c.masksItems() {
		return dialect.Excerpt(i.Name), dialect.Excerpt(i.Value)
	}
	raw := dialect.Raw{Key: c.id.Key, Type: e.Type, Length: int64(len(e.Items))}
	return raw.Shown(dialect.RawEntry{Item: i})
}
