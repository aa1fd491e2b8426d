package trace

import (
	"strings"
	"time"
)

// The nodes of a Redlock get the same token from a client, whatever its address is on each. This file lists the tokens
// in samples without replaying them, so that they can be compared with those that other nodes store.

// TokenUse is an attempt to acquire a lock with a random token, or the release of one.
type TokenUse struct {
	Key string
	// Token is a hash. Addr and Host are the sender's.
	Token      uint64
	Addr, Host string
	At         time.Time
	// Releases says that the command has removed the token, so the server had granted it. Checked says that it
	// compared the token first, as no command on data does.
	Releases, Checked bool
}

// TokenID returns the form in which a stored token compares with [TokenUse.Token]. The token may be masked already.
func TokenID(stored string) uint64 { return storedToken(stored).hash }

// TokenReader reads the consecutive samples of one server. It is not safe for concurrent use.
type TokenReader struct {
	replay *Replay
	// tried has the last token of each connection on each key, since a plain DEL names none.
	tried map[keyClient]uint64
}

type keyClient struct{ key, addr string }

// NewTokenReader reads the keys of a database that follow selects.
func NewTokenReader(db int, follow func(key string) bool) *TokenReader {
	replay := New(Config{Follow: func(in int, key string) bool { return in == db && follow(key) }})
	return &TokenReader{replay: replay, tried: make(map[keyClient]uint64)}
}

// Read takes the output of a sample.
func (r *TokenReader) Read(output string) (found []TokenUse) {
	if len(r.replay.table.locks) > maxCached || len(r.tried) > maxCached {
		clear(r.replay.table.locks)
		clear(r.replay.table.withFindings)
		clear(r.tried)
	}
	_, _, _ = r.replay.ReadSample(strings.NewReader(output)) // the operations up to an error remain valid
	for _, o := range r.replay.pending {
		if o.lock != nil && o.client.addr != "" {
			found = append(found, r.usesOf(o)...)
		}
	}
	return found
}

func (r *TokenReader) usesOf(o *op) (uses []TokenUse) {
	use := TokenUse{Key: o.lock.key, Addr: o.client.addr, Host: o.client.host, At: timeOf(o.at)}
	sender := keyClient{use.Key, use.Addr}
	if o.kind == opDelete && r.tried[sender] != 0 {
		use.Token = r.tried[sender]
		use.Releases = true
		uses = append(uses, use)
		delete(r.tried, sender)
	}

	isAttempt := o.kind == opTry || o.kind == opTake || o.kind == opRefused || o.kind == opStore && o.script != nil
	use.Releases = o.kind == opRelease || o.kind == opReleaseIf && !o.member
	use.Checked = use.Releases && !o.member
	for i, t := range o.tokens {
		if t.class != random {
			continue
		}
		use.Token = t.hash
		if isAttempt && i == 0 {
			r.tried[sender] = t.hash
			uses = append(uses, use)
		} else if use.Releases { // any of these arguments may be the token
			delete(r.tried, sender)
			uses = append(uses, use)
		}
	}
	return uses
}
