package lockdesc

import (
	"net/netip"
	"strings"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/internal/text"
)

// Identity is the best that is known of who a client is.
type Identity uint8

// The identities, the weakest first.
const (
	Unidentified Identity = iota // its value tells a reader nothing, as a timestamp
	ByConstant                   // every client writes the same short value, such as 1 or locked
	ByToken                      // its value can be searched for in logs, unless it is masked
	ByAddress                    // a trace has shown its connection
	ByName                       // its value has a name, or is one
)

// Role is how a client relates to a lock that stores its token.
type Role uint8

// The roles. The last two occur only while there is no quorum.
const (
	Holder  Role = iota
	Attempt      // it may only be trying to acquire the lock
	Former       // its hold has ended
)

// Word is the role as a label.
func (r Role) Word() text.Safe {
	return [...]text.Safe{Holder: "holder", Attempt: "attempt?", Former: "former"}[r]
}

// LastLabel precedes a client that would otherwise read as the present holder.
const LastLabel = "last: "

// Client is a holder or a waiter.
type Client struct {
	Identity Identity
	Role     Role
	// Last says that no reachable node stores its token any more.
	Last bool
	// Masked says that Token is the hash of a value that may be a secret.
	Masked bool
	// Name and Token are raw bytes. Name is "" unless the identity is ByName.
	Name, Token string
	// Traced is its connection, or zero.
	Traced inspect.TracedClient

	lock *inspect.Lock // nil if only the value is known
	mode string
}

// ClientNamed describes a client by its value alone, as events and queues have it. name is what was parsed from the
// token, or "".
func ClientNamed(name, token string) Client {
	owner := inspect.Owner{Name: name, Token: token}
	c := Client{Name: owner.Called(), Token: token}
	_, c.Masked = dialect.Masked(token)
	switch {
	case c.Name != "":
		c.Identity = ByName
	case dialect.Filler(token):
		if isShortWord(token) {
			c.Identity = ByConstant
		}
	case !dialect.OnlyTime(token):
		c.Identity = ByToken
	}
	return c
}

// ClientOf describes one owner of a lock.
func ClientOf(l *inspect.Lock, o *inspect.Owner) Client {
	c := ClientNamed(o.Name, o.Token)
	c.lock = l
	c.mode = o.Mode
	c.Role = RoleOf(l, o)
	c.Last = len(o.Votes) == 0 && (l.State == inspect.Expired || l.State == inspect.Unknown || isLostHolder(l, o))
	connection, isTraced := l.TracedHolder(o.Token)
	if isTraced {
		return c.WithTrace(connection)
	}
	return c
}

// RoleOf is the role of one owner of a lock.
func RoleOf(l *inspect.Lock, o *inspect.Owner) Role {
	switch {
	case l.MayBeAttempt(o):
		return Attempt
	case l.IsFormerHolder(o):
		return Former
	}
	return Holder
}

// WithTrace adds the connection that a trace has seen using the client's token.
func (c Client) WithTrace(connection inspect.TracedClient) Client {
	c.Traced = connection
	c.Identity = max(c.Identity, ByAddress)
	return c
}

// shortestToken is the length below which a value, such as 1 or locked, reads as part of the sentence.
const shortestToken = 12

func isShortWord(value string) bool {
	unprintable := func(r rune) bool { return r <= ' ' || r > '~' }
	return value != "" && len(value) <= shortestToken && !strings.ContainsFunc(value, unprintable)
}

// IsKnown reports whether a person can tell who the client is.
func (c Client) IsKnown() bool { return c.Identity >= ByAddress }

// Series is the bare name or address, by which the client has one colour and one lane everywhere. It is "" if
// neither is known.
func (c Client) Series() text.Safe {
	const maxBytes = 100
	if c.Identity == ByAddress {
		return Host(c.Traced)
	}
	return text.CleanMax(c.Name, maxBytes)
}

// ID is the client's name, else its address, else its bare value. A printed name is whole, since release --owner
// takes it.
func (c Client) ID(f Format) text.Safe {
	switch c.Identity {
	case ByName:
		if f.Live {
			return text.Name(c.Name)
		}
		return text.Word(c.Name)
	case ByAddress:
		return onlyIf(!c.Traced.Certain, "likely ") + Host(c.Traced)
	case ByToken:
		return c.shortToken(f)
	case ByConstant:
		return text.Name(c.Token)
	}
	return "?"
}

// Who is [Client.ID] for a place that shows the value separately, or not at all.
func (c Client) Who(f Format) text.Safe {
	if !c.IsKnown() {
		return "unknown"
	}
	return c.ID(f)
}

// Label is [Client.ID] for a sentence, where a bare value would read as a word or a count.
func (c Client) Label(f Format) text.Safe {
	if !c.IsKnown() {
		return c.Value(f)
	}
	return c.ID(f)
}

// Value is the shortened value after a noun, such as token 1ba2…582e or value "1".
func (c Client) Value(f Format) text.Safe {
	short := c.shortToken(f)
	isQuoted := !f.Live && string(text.Argument(c.Token)) != c.Token
	if isQuoted {
		return "value " + short
	}
	return c.WithNoun(short)
}

// WithNoun is [Client.Value] for a place that shows more or less of the value.
func (c Client) WithNoun(shown text.Safe) text.Safe {
	if len(c.Token) < shortestToken && !c.mayBeData() {
		return `value "` + shown + `"`
	}
	return c.Noun() + " " + shown
}

// Noun is what to call the client's whole value.
func (c Client) Noun() text.Safe {
	if c.mayBeData() || len(c.Token) < shortestToken {
		return "value"
	}
	return "token"
}

func (c Client) mayBeData() bool { return c.Masked || c.lock != nil && !c.lock.IsCertain() }

func (c Client) shortToken(f Format) text.Safe {
	if c.lock == nil || !f.Live {
		return f.Token(c.Token)
	}
	return f.ShortToken(c.lock, c.Token)
}

// Cell is [Client.ID] with the client's role and mode.
func (c Client) Cell(f Format) text.Safe { return c.marked(c.ID(f)) }

func (c Client) marked(id text.Safe) text.Safe {
	if c.Role != Holder {
		return c.Role.Word() + onlyIf(c.Identity != Unidentified, " "+id)
	}
	return onlyIf(c.Last && c.Identity != Unidentified, LastLabel) + id + modeMark(c.mode)
}

// Stored is the client as its lock's value names it. It never has an address or a constant.
func (c Client) Stored(f Format) text.Safe {
	if c.Identity == ByAddress {
		c = ClientNamed("", c.Token)
	}
	if c.Identity == ByConstant {
		return "?"
	}
	return c.ID(f)
}

// modeMark tells readers from writers.
func modeMark(mode string) text.Safe {
	if strings.HasPrefix(mode, dialect.Purpose) {
		return "" // too long for a cell; the details have it
	}
	switch mode {
	case "":
		return ""
	case "read":
		return " (r)"
	case "write":
		return " (w)"
	default:
		return " (" + text.CleanMax(mode, 8) + ")"
	}
}

// Host is a client's IP address. Clients on the server's own host differ only by their port.
func Host(c inspect.TracedClient) text.Safe {
	ip, err := netip.ParseAddr(c.Host())
	isLoopback := err == nil && ip.IsLoopback()
	if isLoopback && (ip.Is6() || ip.As4()[3] == 1) {
		return text.CleanMax(c.Addr, 60)
	}
	return text.CleanMax(c.Host(), 60)
}
