package node

import (
	"bytes"
	"context"
	"errors"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Sampler is a connection that runs MONITOR on one server for short periods, which are called samples. A sample shows
// all clients' commands with their values, so it must never be printed. MONITOR changes no data, so even a read-only
// node may send it.
//
// A plain MONITOR whose reader stalls grows the server's memory until keys are evicted. This connection subscribes
// first, so the pub/sub output buffer limit applies. MONITOR is not sent to a server that rejects SUBSCRIBE or WAIT.
//
// The commands of a sample are sent all at once: INFO, SUBSCRIBE, MONITOR, WAIT, INFO, RESET and HELLO. WAIT serves as
// a timer, and RESET ends MONITOR, so the server ends the sample whatever happens to this process. If the next sample's
// commands arrive during the WAIT, the server starts that sample directly after the HELLO, before it runs another
// client's command. See [Sampler.IsSingle] for the servers that allow only one sample per connection.
//
// Request and Close may be called during a Read. After any error, a Sampler can only be closed.
type Sampler struct {
	node     *Node
	conn     *monitor
	input    timedReader
	resetErr error
	hasInfo  bool
	isSingle bool
	// length is the duration of the sample that was requested last.
	length time.Duration

	awaited awaitedReply
	inLine  bool
	// timerReply is the reply to WAIT. It is held back until the sample's other replies have been read.
	timerReply bytes.Buffer
	// commands is the server's total_commands_processed at the end of the last sample, or 0 if that is unknown.
	commands int64
}

// awaitedReply says which of a sample's own commands is the next to reply. Lines of MONITOR may come before that reply.
type awaitedReply int

const (
	awaitsNothing awaitedReply = iota
	awaitsTimer
	awaitsLastCommand
	awaitsReset
)

// SampleStart is what a server reports as it starts a sample.
type SampleStart struct {
	// Info is the reply to INFO. It is "" if the server rejects INFO, or if [Sampler.IsSingle] is true.
	Info string
	// Missed is the number of commands that the server has run since the previous sample, if Counted is true.
	Missed  int64
	Counted bool
}

// OpenSampler connects to one server, and tests all commands of a sample except MONITOR. If a command fails, the error
// is a [StageError] with that command's name. The end of ctx closes the connection.
func (n *Node) OpenSampler(ctx context.Context) (*Sampler, error) {
	s, err := n.openSampler(ctx)
	if errors.Is(err, errLoginLost) {
		n.resetLosesLogin.Store(true)
		s, err = n.openSampler(ctx)
	}
	if err != nil {
		n.monitorRejected.Store(isRejection(err))
		return nil, err
	}
	return s, nil
}

// errLoginLost means that HELLO cannot restore the user after RESET. A server logs a client in by its certificate
// only during the TLS handshake.
var errLoginLost = errors.New("RESET has ended the login")

func (n *Node) openSampler(ctx context.Context) (*Sampler, error) {
	s := &Sampler{node: n, isSingle: n.resetLosesLogin.Load()}
	_, err := n.openMonitor(ctx, func(m *monitor) error {
		s.conn = m
		s.input.conn = m.conn
		m.Reset(&s.input)
		if s.isSingle { // do not test RESET again: it has logged an earlier connection out for good
			return s.testPrecautions()
		}
		return s.testCommands(ctx)
	})
	return s, err
}

// testPrecautions tests the two commands that make MONITOR safe: SUBSCRIBE limits the server's output buffer, and WAIT
// times the sample. Any further commands are sent along with those two, and the caller must read their replies.
func (s *Sampler) testPrecautions(further ...[]string) error {
	commands := append([][]string{{"SUBSCRIBE", monitorChannel}, wait(0)}, further...)
	if err := s.conn.call(s.patience(), commands...); err != nil {
		return &StageError{"SUBSCRIBE", err}
	}
	return s.skipReplies("WAIT")
}

func (s *Sampler) testCommands(ctx context.Context) error {
	hello, err := s.node.helloCommand(ctx)
	if err != nil {
		return err
	}
	commands := [][]string{{"INFO", "stats"}, {"RESET"}, hello}
	mayUseCertificate := s.node.hasCertificate() && !slices.Contains(hello, "AUTH")
	if mayUseCertificate {
		whoAmI := []string{"ACL", "WHOAMI"}
		commands = [][]string{{"INFO", "stats"}, whoAmI, {"RESET"}, hello, whoAmI}
	}
	if err := s.testPrecautions(commands...); err != nil {
		return err
	}
	info, err := s.readInfo()
	if err != nil {
		return err
	}
	s.hasInfo = info != ""
	if mayUseCertificate {
		return s.readResetWithUsers()
	}
	return s.readReset()
}

// readReset reads the replies to the test of RESET and HELLO.
func (s *Sampler) readReset() error {
	if err := s.skipReplies("RESET"); isRejection(err) {
		s.resetErr = s.node.redacted(err)
		s.isSingle = true
	} else if err != nil {
		return err
	}
	return s.skipReplies(Auth)
}

// readResetWithUsers is readReset for a login by certificate. It also compares the users before and after RESET, since
// a successful HELLO may have logged in as a default user that has no password.
func (s *Sampler) readResetWithUsers() error {
	before, err := s.readUser()
	if err != nil {
		return err
	}
	if err := s.readReset(); Classify(err) == Unauthorized {
		return errLoginLost
	} else if err != nil {
		return err
	}
	after, err := s.readUser()
	if err == nil && after != before {
		return errLoginLost
	}
	return err
}

// readUser returns the reply to ACL WHOAMI. If an ACL denies that command, it returns the error's text instead, which
// also contains the user's name.
func (s *Sampler) readUser() (string, error) {
	kind, words, err := s.conn.readReply()
	switch {
	case kind == '-':
		return err.Error(), nil
	case err != nil:
		return "", &StageError{"ACL WHOAMI", err}
	}
	return strings.Join(words, ""), nil
}

// hasCertificate reports whether the node may present a client certificate.
func (n *Node) hasCertificate() bool {
	c := n.options.tlsFor(n.target)
	return c != nil && (len(c.Certificates) > 0 || c.GetClientCertificate != nil)
}

// patience is how long to wait for a reply. It adds a second to the node's timeout, because an idle server notices the
// end of a WAIT only hz times a second, and hz can be as low as 1.
func (s *Sampler) patience() time.Duration { return s.node.timeout + time.Second }

// IsSingle reports whether this connection can take only one sample. That is so if the server rejects RESET, which ends
// each sample. It is also so if the client is logged in by its TLS certificate, since RESET undoes that login.
func (s *Sampler) IsSingle() bool { return s.isSingle }

// ResetErr is the error with which the server rejects RESET, or nil. Without RESET, the server cannot stop MONITOR on
// its own, and keeps sending until this process has read the whole sample.
func (s *Sampler) ResetErr() error { return s.resetErr }

// Close ends the running sample and the requested one.
func (s *Sampler) Close() error { return s.conn.Close() }

// Request asks for a sample of d, which starts when the running one ends. It does not wait for a reply.
// Call [Sampler.Next] before requesting another.
func (s *Sampler) Request(ctx context.Context, d time.Duration) error {
	hello, err := s.node.helloCommand(ctx) // RESET logs the connection out, so each sample ends with a new login
	if err != nil {
		return s.node.redacted(err)
	}
	subscribe := []string{"SUBSCRIBE", monitorChannel}
	var commands [][]string
	switch {
	case s.isSingle:
		commands = [][]string{subscribe, {"MONITOR"}, wait(d), {"RESET"}, {"QUIT"}}
	case s.hasInfo:
		commands = [][]string{{"INFO"}, subscribe, {"MONITOR"}, wait(d), {"INFO", "stats"}, {"RESET"}, hello}
	default: // Without INFO, a second WAIT marks the end: it returns at once, and MONITOR shows it with a timestamp.
		commands = [][]string{subscribe, {"MONITOR"}, wait(d), {"WAIT", "0", "1"}, {"RESET"}, hello}
	}

	s.length = d
	if err := s.conn.conn.SetWriteDeadline(time.Now().Add(s.patience())); err != nil {
		return err
	}
	return s.conn.write(commands)
}

// Next waits for the start of the requested sample. The previous one must have been read to its end.
func (s *Sampler) Next() (start SampleStart, err error) {
	if err := s.input.setTimeout(s.patience()); err != nil {
		return start, err
	}
	if s.hasInfo && !s.isSingle {
		start.Info, err = s.readInfo()
	}
	if err == nil {
		err = s.skipReplies("SUBSCRIBE", "MONITOR")
	}
	s.node.monitorRejected.Store(isRejection(err))
	if err != nil {
		return SampleStart{}, s.node.redacted(err)
	}

	const ownCommands = 3 // INFO, RESET and HELLO
	commands := commandCount(start.Info)
	start.Counted = s.commands > 0 && commands > s.commands
	if start.Counted {
		start.Missed = max(0, commands-s.commands-ownCommands)
	}
	s.awaited = awaitsTimer
	return start, s.input.setTimeout(s.length + s.patience())
}

// Read returns the MONITOR lines of the running sample, then the integer reply to its WAIT, and then [io.EOF]. Any
// other reply means that the sample has failed. The first and the last MONITOR line show commands of the sampler
// itself, so their timestamps are the sample's start and end on the server's clock. If [Sampler.IsSingle] is true, that
// last line is missing.
func (s *Sampler) Read(p []byte) (int, error) {
	if err := s.skipToLine(); err != nil {
		return 0, s.node.redacted(err)
	}
	if s.awaited == awaitsNothing {
		return s.timerReply.Read(p)
	}
	if _, err := s.conn.Peek(1); err != nil || len(p) == 0 {
		return 0, err
	}
	part, _ := s.conn.Peek(min(len(p), s.conn.Buffered()))
	if end := bytes.IndexByte(part, '\n'); end >= 0 {
		part = part[:end+1]
	}
	s.inLine = part[len(part)-1] != '\n'
	return io.ReadFull(s.conn, p[:len(part)])
}

// skipToLine consumes replies to the commands that end a sample (WAIT, INFO, RESET and HELLO). It stops when the next
// input is a MONITOR line or something unexpected, or when the sample is over.
func (s *Sampler) skipToLine() error {
	for !s.inLine && s.awaited != awaitsNothing {
		head, err := s.conn.Peek(2)
		if err != nil {
			return err
		}
		isLine := head[0] == '+' && '0' <= head[1] && head[1] <= '9'
		isUnexpected := head[0] == '>' || s.awaited == awaitsTimer && head[0] != ':'
		if isLine || isUnexpected {
			return nil
		}
		if err := s.readAwaited(); err != nil {
			return err
		}
	}
	return nil
}

func (s *Sampler) readAwaited() error {
	switch s.awaited {
	case awaitsTimer:
		reply, err := s.conn.ReadSlice('\n')
		s.timerReply.Write(reply)
		s.awaited = awaitsLastCommand
		if s.isSingle {
			s.awaited = awaitsNothing
		}
		return err
	case awaitsLastCommand:
		info, err := s.readInfo()
		s.commands = commandCount(info)
		s.awaited = awaitsReset
		return err
	default:
		s.awaited = awaitsNothing
		return s.skipReplies("RESET", Auth)
	}
}

func (s *Sampler) skipReplies(stages ...Stage) error {
	for _, stage := range stages {
		if _, _, err := s.conn.readReply(); err != nil {
			return &StageError{stage, err}
		}
	}
	return nil
}

// readInfo returns "" for an error reply, since a sample works without INFO.
func (s *Sampler) readInfo() (string, error) {
	kind, words, err := s.conn.readReply()
	if err != nil && kind != '-' {
		return "", &StageError{"INFO", err}
	}
	return strings.TrimPrefix(strings.Join(words, ""), "txt:"), nil
}

// commandCount returns 0 if a reply to INFO lacks the count.
func commandCount(info string) int64 {
	count, _ := strconv.ParseInt(InfoField(info, "total_commands_processed"), 10, 64)
	return count
}
