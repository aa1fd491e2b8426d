package words

import (
	"dlock/inspect"
	"dlock/ui/internal/text"
)

// Token is enough of a token to know it again. Live that is the first and the last
// four characters of what makes the token unique.
func (v Voice) Token(token string) text.Safe {
	return v.format().Token(token)
}

// ShortToken is [Voice.Token], with as much more as tells the token from the lock's
// others.
func (v Voice) ShortToken(l *inspect.Lock, token string) text.Safe {
	return v.format().ShortToken(l, token)
}

// TinyToken is a token's first characters, as many as tell it from the lock's
// other tokens, and at least four. Of tokens that begin alike for long it is
// the place where they part.
func (v Voice) TinyToken(l *inspect.Lock, token string) text.Safe {
	return v.format().TinyToken(l, token)
}
