package consensus

import (
	"context"
	"encoding/binary"
	"io"
	"log"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-zookeeper/zk"

	"dlock/lockcore/node"
)

// zkSession is the library's connection, and what the library does not tell of it.
type zkSession struct {
	access *access
	conn   *zk.Conn
	events <-chan zk.Event // closed when the library's goroutines are over
	life   context.Context
	end    context.CancelFunc

	wire      atomic.Pointer[zkWire]
	why       atomic.Pointer[error] // why the last member did not take the session
	lastReply atomic.Pointer[time.Time]

	mu       sync.Mutex
	loggedIn bool
}

func newZKSession(a *access, timeout time.Duration) (s *zkSession, err error) {
	s = &zkSession{access: a, loggedIn: a.options.Username == ""}
	s.life, s.end = context.WithCancel(context.Background())
	s.conn, s.events, err = zk.Connect(a.url.Addrs, timeout,
		zk.WithDialer(s.dial), zk.WithHostProvider(&zkMembers{addrs: a.url.Addrs}),
		zk.WithLogger(log.New(io.Discard, "", 0)), zk.WithMaxConnBufferSize(256<<10))
	if err != nil {
		s.end()
		return nil, err
	}
	return s, nil
}

func (s *zkSession) dial(network, addr string, _ time.Duration) (net.Conn, error) {
	if err := s.life.Err(); err != nil {
		return nil, err
	}
	conn, err := s.access.dial(s.life, network, addr)
	if err != nil {
		s.why.Store(&err)
		return nil, err
	}

	w := &zkWire{Conn: conn, session: s}
	s.wire.Swap(w).cut() // the library forgets the connection on which a session has expired
	if s.life.Err() != nil {
		w.cut()
	}
	return w, nil
}

// login sends the credentials once; the library repeats them to further members.
func (s *zkSession) login() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.loggedIn {
		return nil
	}
	password, err := s.access.password(s.life)
	if err == nil {
		err = s.conn.AddAuth("digest", []byte(s.access.options.Username+":"+password))
	}
	s.loggedIn = err == nil
	return err
}

// lapsed reports whether no member has replied within d.
func (s *zkSession) lapsed(d time.Duration) bool {
	last := s.lastReply.Load()
	return last == nil || time.Since(*last) > d
}

func (s *zkSession) close() {
	if s.conn.State() != zk.StateHasSession {
		s.end()
		s.wire.Load().cut()
	}
	s.conn.Close()
	s.end()
	s.wire.Load().cut()
	for open := true; open; {
		_, open = <-s.events
	}
}

// zkMembers hands out the members by name. The library would look the names up itself,
// which is wrong behind a tunnel and for TLS.
type zkMembers struct {
	addrs        []string
	next, failed int
}

func (*zkMembers) Init([]string) error { return nil }
func (m *zkMembers) Len() int          { return len(m.addrs) }
func (m *zkMembers) Connected()        { m.failed = 0 }

func (m *zkMembers) Next() (addr string, allFailed bool) {
	addr = m.addrs[m.next%len(m.addrs)]
	allFailed = m.failed > 0 && m.failed%len(m.addrs) == 0
	m.next++
	m.failed++
	return addr, allFailed
}

// zkWire is a connection to a member. It limits the wait for the greeting, which is minutes
// in the library, and checks the length of each packet, which the library trusts.
type zkWire struct {
	net.Conn
	session *zkSession
	greeted bool
	packet  []byte // the unread rest of the current packet
}

func (w *zkWire) cut() {
	if w != nil {
		_ = w.Close()
	}
}

func (w *zkWire) Read(p []byte) (n int, err error) {
	switch {
	case !w.greeted:
		w.greeted = true
		err = w.greeting()
	case len(w.packet) == 0:
		err = w.receive(maxReplySize)
	}
	n = copy(p, w.packet)
	w.packet = w.packet[n:]
	return n, err
}

func (w *zkWire) greeting() error {
	o := w.session.access.options
	limit := time.AfterFunc(o.DialTimeout+o.Timeout, w.cut)
	err := w.receive(256)
	switch {
	case !limit.Stop():
		err = node.ErrTimeout
	case node.ClosedByPeer(err):
		err = &Error{
			Kind: node.NotServing,
			Text: "the server closed the connection; it may lack a quorum, require TLS (zks://), or not be ZooKeeper",
		}
	}
	if err != nil {
		w.session.why.Store(&err)
	}
	return err
}

func (w *zkWire) receive(most uint32) error {
	const header = 16
	var length [4]byte
	if _, err := io.ReadFull(w.Conn, length[:]); err != nil {
		return err
	}
	size := binary.BigEndian.Uint32(length[:])
	if size < header || size > most {
		return &Error{Kind: node.Unreachable, Text: "not a valid ZooKeeper reply; check the port"}
	}

	packet := append(length[:], make([]byte, size)...)
	if _, err := io.ReadFull(w.Conn, packet[len(length):]); err != nil {
		return err
	}
	w.packet = packet
	w.session.lastReply.Store(new(time.Now()))
	return nil
}
