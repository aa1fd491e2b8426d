package redis

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/store"
	"dlock/lockcore/node"
)

// simulatedServer is a large keyspace behind a link, on the clock of synctest. Its cursor is the index of a key.
type simulatedServer struct {
	keys           int
	locks          map[int]string // by index; the other keys are cache entries
	perKey, rtt    time.Duration
	perByte        time.Duration
	rejects        string // a command
	maxConnections int

	mu          sync.Mutex
	run         int
	delay       time.Duration // of each reply, beyond the round trip
	saturated   bool
	down        bool
	connections []net.Conn
	started     time.Time
	used        usage
}

// usage is what scans have cost.
type usage struct {
	trips, bytes      int
	server, longest   time.Duration
	starts            int // pages with cursor 0
	smallest, largest int // COUNT
}

func (s *simulatedServer) change(change func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change()
}

func (s *simulatedServer) takeUsage() (u usage) {
	s.change(func() {
		u = s.used
		s.used = usage{}
	})
	return u
}

func (s *simulatedServer) disconnect() {
	for _, c := range s.connections {
		_ = c.Close()
	}
	s.connections = nil
}

func (s *simulatedServer) open(t *testing.T) *server {
	s.started = time.Now()
	n, err := node.Open("redis://127.0.0.1:1", node.Options{Timeout: 2 * time.Second, Dialer: s.dial})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = n.Close()
		time.Sleep(time.Minute) // for the replies that are on their way
	})
	options := Options{Prefix: "lock:", ScanCount: 500, SizePages: true, MaxKeys: 1 << 20, Now: time.Now}
	options.Locks = []string{"*:lock", "job:*"} // so that no value needs to be read
	return Open([]*node.Node{n}, options).Layout().Servers[0].(*server)
}

func (s *simulatedServer) dial(context.Context, string, string) (net.Conn, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.down || reached(len(s.connections), s.maxConnections) {
		return nil, &net.OpError{Op: "dial", Err: net.ErrClosed}
	}
	client, server := net.Pipe()
	s.connections = append(s.connections, server)
	go s.serve(server)
	return client, nil
}

func (s *simulatedServer) serve(c net.Conn) {
	in := bufio.NewReader(c)
	for {
		var replies string
		for more := true; more; more = in.Buffered() > 0 {
			args, err := readCommand(in)
			if err != nil {
				return
			}
			reply, work := s.execute(args)
			time.Sleep(work)
			replies += reply
		}
		delay := s.rtt + time.Duration(len(replies))*s.perByte
		s.change(func() {
			delay += s.delay
			s.used.trips++
			s.used.bytes += len(replies)
		})
		time.Sleep(delay)
		_, _ = io.WriteString(c, replies)
	}
}

func readCommand(in *bufio.Reader) (args []string, err error) {
	header, err := in.ReadString('\n')
	count, _ := strconv.Atoi(strings.Trim(header, "*\r\n"))
	for n := 0; n < 2*count && err == nil; n++ {
		var line string
		line, err = in.ReadString('\n')
		if n%2 == 1 {
			args = append(args, strings.TrimSpace(line))
		}
	}
	return args, err
}

func bulkString(s string) string { return "$" + strconv.Itoa(len(s)) + "\r\n" + s + "\r\n" }

func (s *simulatedServer) execute(args []string) (reply string, work time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch now := time.Now(); args[0] {
	case s.rejects:
	case "scan":
		return s.scan(args)
	case "pttl":
		return ":-2\r\n", 0
	case "time":
		return "*2\r\n" + bulkString(fmt.Sprint(now.Unix())) + bulkString(fmt.Sprint(now.Nanosecond()/1000)), 0
	case "info":
		cpu := time.Second
		if s.saturated {
			cpu += now.Sub(s.started)
		}
		const info = "run_id:run%d\r\nused_cpu_user:%f\r\n# Keyspace\r\ndb0:keys=%d,expires=0\r\n"
		return bulkString(fmt.Sprintf(info, s.run, cpu.Seconds(), s.keys)), 0
	}
	return "-ERR unknown command\r\n", 0
}

func (s *simulatedServer) scan(args []string) (reply string, work time.Duration) {
	cursor, _ := strconv.Atoi(args[1])
	count, _ := strconv.Atoi(args[5])
	pattern := args[3]
	end := min(s.keys, cursor+count)
	const cacheEntry = "cache:product:detail:v2:123456"
	var names []string
	for at, lock := range s.locks {
		if at >= cursor && at < end && dialect.GlobMatches(pattern, lock) {
			names = append(names, bulkString(lock))
		}
	}
	entries := 0
	if dialect.GlobMatches(pattern, cacheEntry) {
		entries = end - cursor - len(names)
	}

	work = time.Duration(end-cursor) * s.perKey
	s.used.server += work
	s.used.longest = max(s.used.longest, work)
	s.used.largest = max(s.used.largest, count)
	if s.used.smallest == 0 || count < s.used.smallest {
		s.used.smallest = count
	}
	if cursor == 0 {
		s.used.starts++
	}
	reply = fmt.Sprintf("*2\r\n%s*%d\r\n", bulkString(strconv.Itoa(end%s.keys)), len(names)+entries)
	return reply + strings.Join(names, "") + strings.Repeat(bulkString(cacheEntry), entries), work
}

// simulatedSearch sends a search as package poll does, and collects the names of the polls that succeed.
type simulatedSearch struct {
	store.Find
	server *server
	found  map[string]bool
}

func (s *simulatedServer) search(t *testing.T, globs ...string) *simulatedSearch {
	return &simulatedSearch{Find: store.Find{Match: globs, Budget: 0.02}, server: s.open(t), found: map[string]bool{}}
}

// poll calls beforeReads, if that is not nil, once the scan has found its names.
func (s *simulatedSearch) poll(t *testing.T, beforeReads func(names []string)) {
	var found []string
	s.Sort = func(names []string) ([]store.Question, []string) {
		found = append(found, names...)
		if beforeReads != nil {
			beforeReads(names)
		}
		return nil, nil
	}
	r := s.server.Look(t.Context(), store.Request{Find: &s.Find, Facts: true, Answered: !s.Anew, Retry: s.Anew})
	if r.Progress != nil {
		s.Last = *r.Progress
	}
	s.Anew = r.Err != nil
	for _, name := range found {
		s.found[name] = s.found[name] || r.Err == nil
	}
}

func (s *simulatedSearch) watch(t *testing.T, length time.Duration, beforeReads func([]string)) {
	s.Interval = 400 * time.Millisecond
	for end := time.Now().Add(length); time.Now().Before(end); {
		share := s.Budget
		if s.Last.Passes == 0 {
			share *= 12
		}
		s.Limit = store.Limit{Wall: s.Interval / 4, Server: time.Duration(share * float64(s.Interval))}
		next := time.After(s.Interval)
		s.poll(t, beforeReads)
		<-next
	}
}

func (s *simulatedSearch) requireAll(t *testing.T, of *simulatedServer) {
	t.Helper()
	for _, lock := range of.locks {
		if !s.found[lock] {
			t.Errorf("%s was not found; the scan is at %d%%", lock, s.Last.Percent)
		}
	}
}
