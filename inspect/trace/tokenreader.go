package trace

import (
	"strings"
	"time"
)

// The nodes of a Redlock get the same token from a client, whatever its address is on each. This file lists the tokens
// in samples without replaying them, so that those of several nodes can be compared.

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

// Tokens is what one sample shows.
type Tokens struct {
	Uses []TokenUse
	// Sent has the hashes of all random tokens that the server received, also in scripts that left the key alone.
	Sent []uint64
}

// TokenReader reads the consecutive samples of one server. It is not safe for concurrent use.
type TokenReader struct {
	replay *Replay
	// tried has the last token of each connection on each key, since a plain DEL names none.
	tried map[keyClient]uint64
}

type keyClient struct{ key, addr string }

// NewTokenReader reads the keys of a database that follow selects. counted is a key for [TokenReader.Commands], or "".
func NewTokenReader(db int, follow func(key string) bool, counted string) *TokenReader {
	replay := New(Config{Follow: func(in int, key string) bool { return in == db && follow(key) }})
	if counted != "" {
		replay.CountCommands(db, counted)
	}
	return &TokenReader{replay: replay, tried: make(map[keyClient]uint64)}
}

// Commands is like [Replay.Commands].
func (r *TokenReader) Commands() []CommandCount { return r.replay.Commands() }

// Read takes the output of a sample.
func (r *TokenReader) Read(output string) (found Tokens) {
	if len(r.replay.table.locks) > maxCached || len(r.tried) > maxCached {
		clear(r.replay.table.locks)
		clear(r.tried)
	}
	_, _, _ = r.replay.ReadSample(strings.NewReader(output)) // the operations up to an error remain valid
	for _, o := range r.replay.pending {
		if o.lock != nil && o.client.addr != "" {
			r.add(&found, o)
		}
	}
	found.Sent = append(found.Sent, scriptTokens(output)...)
	return found
}

func (r *TokenReader) add(found *Tokens, o *op) {
	use := TokenUse{Key: o.lock.key, Addr: o.client.addr, Host: o.client.host, At: timeOf(o.at)}
	sender := keyClient{use.Key, use.Addr}
	if o.kind == opDelete && r.tried[sender] != 0 {
		use.Token = r.tried[sender]
		use.Releases = true
		found.Uses = append(found.Uses, use)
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
		found.Sent = append(found.Sent, t.hash)
		if isAttempt && i == 0 {
			r.tried[sender] = t.hash
			found.Uses = append(found.Uses, use)
		} else if use.Releases { // any of these arguments may be the token
			delete(r.tried, sender)
			found.Uses = append(found.Uses, use)
		}
	}
}

// scriptTokens returns the random arguments of all script calls. A script may refuse a client without touching
// its key, as dlock's own does on a quarantined node, or serve many locks at once.
func scriptTokens(output string) (hashes []uint64) {
	for text := range strings.Lines(output) {
		l, ok := parseLine(text)
		isCall := l.name == "eval" || l.name == "evalsha" || l.name == "fcall"
		if !ok || !isCall {
			continue
		}
		args, _ := l.args()
		if len(args) < 2 {
			continue
		}
		keys, isNumber := parseNumber(args[1])
		if !isNumber { // the server rejects the call
			continue
		}
		for _, arg := range args[min(2+keys, int64(len(args))):] {
			t := tokenOf(arg)
			if t.class == random {
				hashes = append(hashes, t.hash)
			}
		}
	}
	return hashes
}
