package words

import (
	"time"

	"dlock/inspect"
	"dlock/ui/internal/text"
)

// Mark is a node's answer in one cell.
func (v Voice) Mark(a inspect.Answer) text.Safe {
	switch {
	case a == inspect.AnswerHeld:
		return v.choose("●", "#")
	case a == inspect.AnswerOther:
		return v.choose("◆", "!")
	case a == inspect.AnswerFree:
		return v.choose("○", ".")
	case a == inspect.AnswerUnreachable:
		return v.choose("✗", "x")
	case a == inspect.AnswerReplica && v.Live:
		return v.choose("◇", "'") // as for the node itself
	}
	return "?"
}

// Copy says what one node has of a lock, as the cells of the node's row. The token
// is "" if the node has none and is not known to have had one.
func (v Voice) Copy(l *inspect.Lock, c *inspect.Copy, now time.Time) (answer, token, ttl text.Safe) {
	answer = Prose(string(c.Answer))
	if c.Unrecognised() {
		answer = "exists"
	}
	if c.Answer == inspect.AnswerUnreachable {
		answer = "down"
	}
	ttl = "-"
	if !v.Live && c.Answer != inspect.AnswerFree {
		ttl = "?" // in print no colour sets a silent node apart from a free one
	}
	switch stores := c.Answer == inspect.AnswerHeld || c.Answer == inspect.AnswerOther; {
	case !stores && c.Token != "":
		return answer, "last " + v.TinyToken(l, c.Token), ttl
	case !stores:
		return answer, "", ttl
	case !c.HasToken && c.Type != "" && c.Type != "string":
		token = "a " + Prose(c.Type)
	case !c.HasToken:
		token = "not read"
	case v.Live:
		token = v.ShortToken(l, c.Token)
	default:
		token = text.Argument(c.Token)
	}
	return answer, token, v.TTL(c.Expiry, now)
}
