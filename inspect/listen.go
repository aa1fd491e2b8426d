package inspect

import (
	"context"
	"time"
)

// noticeGap is the time between two looks at what notices were about, and noticeLook
// how many keys such a look is about at most.
const noticeGap, noticeLook = MinInterval, 200

// listen has the servers that can do so tell when known locks are written: all locks, or
// those that each look asks about.
func (w *watch) listen(ctx context.Context) {
	var shares [][]*knownKey
	for at, m := range w.members {
		server, ok := m.server.(Listener)
		if !ok || !m.answers() || ctx.Err() != nil {
			continue
		}
		if m.notices == nil {
			var own context.Context
			own, m.unlisten = context.WithCancel(ctx)
			if m.notices = server.Listen(own, w.wake); m.notices == nil {
				m.unlisten()
				continue
			}
		}
		if shares == nil {
			shares = w.shares(w.listened())
		}
		m.notices.About(keysOf(shares[at]))
	}
}

// keysOf are the keys' names.
func keysOf(keys []*knownKey) []string {
	out := make([]string, len(keys))
	for n, k := range keys {
		out[n] = k.key
	}
	return out
}

const (
	// visibleMost is how many keys count as visible at most, and visibleUsual
	// how many from the top of the list do while nobody has said which are.
	visibleMost  = 1000
	visibleUsual = 200
	// refreshMost is how many values are read again at once because a person
	// wants to be sure; of more locks it is those on top.
	refreshMost = 4000
)

// keyFloor is what a key is taken to cost a server at least, since what is
// left of a round trip after the network's share is a guess.
const keyFloor = time.Microsecond
