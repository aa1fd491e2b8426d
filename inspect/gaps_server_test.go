package inspect_test

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"dlock/inspect/dialect"
)

// plannedHold is what a client does with a key. A zero ttl is none, and a zero renewal is never.
type plannedHold struct {
	value        string
	start, end   time.Time
	ttl, renewal time.Duration
	hasWaiters   bool
	isDead       bool
}

func (h *plannedHold) lastWrite(now time.Time) time.Time {
	if h.renewal == 0 {
		return h.start
	}
	return h.start.Add(now.Sub(h.start).Truncate(h.renewal))
}

type gapKind string

const (
	linkDrops   gapKind = "the link drops"
	linkHangs   gapKind = "the link hangs"
	dlockSleeps gapKind = "dlock sleeps"
)

// pollGap is a time in which dlock sees nothing, while the server and its clients carry on.
type pollGap struct {
	kind     gapKind
	from, to time.Time
}

// replayServer is a distant Redis whose keys follow a plan, on the clock of synctest.
type replayServer struct {
	began time.Time
	keys  []string
	holds map[string][]plannedHold
	gaps  []pollGap

	mu     sync.Mutex
	readAt map[string]time.Time
}

func (s *replayServer) add(key string, h plannedHold) {
	if s.holds[key] == nil {
		s.keys = append(s.keys, key)
	}
	s.holds[key] = append(s.holds[key], h)
}

func (s *replayServer) holdAt(key string, at time.Time) *plannedHold {
	for i, h := range s.holds[key] {
		if !at.Before(h.start) && at.Before(h.end) {
			return &s.holds[key][i]
		}
	}
	return nil
}

// gapLeft is zero unless there is a gap of that kind now.
func (s *replayServer) gapLeft(kind gapKind) time.Duration {
	for _, g := range s.gaps {
		if g.kind == kind && time.Since(g.from) >= 0 && time.Until(g.to) > 0 {
			return time.Until(g.to)
		}
	}
	return 0
}

func (s *replayServer) dial(context.Context, string, string) (net.Conn, error) {
	if s.gapLeft(linkDrops) > 0 {
		return nil, &net.OpError{Op: "dial", Err: net.ErrClosed}
	}
	client, server := net.Pipe()
	go s.serve(server)
	return client, nil
}

// transmit takes the time of one direction, and reports whether the link is still there.
func (s *replayServer) transmit() bool {
	time.Sleep(40*time.Millisecond + s.gapLeft(linkHangs))
	return s.gapLeft(linkDrops) == 0
}

func (s *replayServer) serve(c net.Conn) {
	defer func() { _ = c.Close() }()
	in := bufio.NewReaderSize(c, 1<<16)
	for {
		_, err := in.Peek(1)
		if err != nil || !s.transmit() {
			return
		}
		var replies strings.Builder
		for in.Buffered() > 0 {
			replies.WriteString(s.execute(readArguments(in)))
		}
		if !s.transmit() {
			return
		}
		_, _ = io.WriteString(c, replies.String())
	}
}

func readArguments(in *bufio.Reader) (args []string) {
	header, _ := in.ReadString('\n')
	count, _ := strconv.Atoi(strings.Trim(header, "*\r\n"))
	for range count {
		_, _ = in.ReadString('\n')
		line, _ := in.ReadString('\n')
		args = append(args, strings.TrimSpace(line))
	}
	return args
}

func respString(s string) string { return fmt.Sprintf("$%d\r\n%s\r\n", len(s), s) }

func respStrings(all ...string) string {
	var reply strings.Builder
	fmt.Fprintf(&reply, "*%d\r\n", len(all))
	for _, s := range all {
		reply.WriteString(respString(s))
	}
	return reply.String()
}

func (s *replayServer) execute(args []string) string {
	now := time.Now()
	switch args[0] {
	case "ping":
		return "+PONG\r\n"
	case "time":
		return respStrings(fmt.Sprint(now.Unix()), fmt.Sprint(now.Nanosecond()/1000))
	case "info":
		const info = "redis_version:7.2.0\r\nrun_id:one\r\nrole:master\r\nuptime_in_seconds:%d\r\ndb0:keys=20,expires=0\r\n"
		return respString(fmt.Sprintf(info, 86400+int(now.Sub(s.began).Seconds())))
	case "scan":
		return s.scan(args[1], args[3])
	case "pttl", "type", "get", "getrange":
		return s.query(args[0], args[1])
	case "object", "memory":
		return s.query(args[0], args[2])
	}
	return "-ERR unknown command\r\n"
}

// scan has two pages, so that a gap can fall between them.
func (s *replayServer) scan(cursor, pattern string) string {
	page, _ := strconv.Atoi(cursor)
	names := slices.DeleteFunc(slices.Clone(s.keys), func(key string) bool {
		return len(key)%2 != page || s.holdAt(key, time.Now()) == nil || !dialect.GlobMatches(pattern, key)
	})
	return "*2\r\n" + respString(strconv.Itoa(1-page)) + respStrings(names...)
}

var repliesWithoutKey = map[string]string{
	"pttl": ":-2\r\n", "type": "+none\r\n", "get": "$-1\r\n", "getrange": "$0\r\n\r\n", "object": "$-1\r\n", "memory": "$-1\r\n",
}

func (s *replayServer) query(command, key string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	h := s.holdAt(key, now)
	switch {
	case h == nil:
		return repliesWithoutKey[command]
	case command == "type":
		return "+string\r\n"
	case command == "memory":
		return ":100\r\n"
	case command == "pttl" && h.ttl == 0:
		return ":-1\r\n"
	case command == "pttl":
		return fmt.Sprintf(":%d\r\n", h.lastWrite(now).Add(h.ttl).Sub(now).Milliseconds())
	case command == "object" && h.hasWaiters:
		return ":0\r\n"
	case command == "object":
		return fmt.Sprintf(":%d\r\n", now.Unix()-max(h.lastWrite(now).Unix(), s.readAt[key].Unix()))
	}
	s.readAt[key] = now
	return respString(h.value)
}
