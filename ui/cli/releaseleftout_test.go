package cli

import (
	"bytes"
	"fmt"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/ui/cli/internal/exit"
)

// retriedAmongDead has four locks that have been idle for two hours, and lock:wanted, which a client tries before each of dlock's requests.
func retriedAmongDead(t *testing.T) (s *site, env []string) {
	s = newSite(t, lab.Process, 1)
	server := s.database(0)
	(&holdHistory{t: t, server: server, word: uniqueToken}).fill("lock:", 4)
	url := beforeRequests(t, strings.TrimPrefix(s.urls[0], "redis://"), func([]byte) { server.Get(t.Context(), "lock:wanted") })
	server.Set(t.Context(), "lock:wanted", uniqueToken, 0)
	return s, []string{"DLOCK_NODES=" + url, "DLOCK_AUDIT=none"}
}

func TestAListNamesTheLockThatItLeavesOut(t *testing.T) {
	t.Parallel()
	s, env := retriedAmongDead(t)
	e := prompted(t, env, strings.Fields("release --match lock:* --if-held-for 1h"), func() bool { return s.database(0).DBSize(t.Context()).Val() > 1 })
	wantCode(t, e, exit.OK)
	wantText(t, e, "total: 4 released", "not proven: lock:wanted", "to watch for")
	command := regexp.MustCompile(`release lock:wanted .*`).FindString(e.err)
	wantText(t, s.run(strings.Fields(command)...), "lock:wanted: released")
}

// A stalled reply counts as idle time, so package releasecmd tests on fake time that new holds come later too.
func TestAListNamesARetriedLockBeforeManyOthers(t *testing.T) {
	t.Parallel()
	s, env := retriedAmongDead(t)
	value := s.database(0).Dump(t.Context(), "lock:wanted").Val()
	for n := range 20 {
		s.do([]int{1}, "RESTORE", fmt.Sprint("lock:new:", n), 0, value, "IDLETIME", 600)
	}
	e := prompted(t, env, strings.Fields("release --match lock:* --if-held-for 1h --yes"), nil)
	wantText(t, e, "21 remaining locks", "not proven: lock:wanted", "and 16 more")
	wantUnsaid(t, e, "dlock release lock:new")
}

func TestAListWatchesTheRestAfterItHasReleasedTheProvenLocks(t *testing.T) {
	t.Parallel()
	for _, selection := range []string{"--match lock:*", "--match lock:* --watch --yes", "lock:000 lock:001 lock:002 lock:003 lock:wanted --watch --yes"} {
		t.Run(selection, func(t *testing.T) {
			t.Parallel()
			_, env := retriedAmongDead(t)
			e := prompted(t, env, strings.Fields("release --if-held-for 5s -o json "+selection), func() bool { return true })
			wantCode(t, e, exit.OK)
			wantJSON(t, "release", e.out)
			wantText(t, e, "left out 1 lock", "yes, unchanged", `"lock:000"`, `"lock:wanted"`)
			wantUnsaid(t, e, "not-released")
		})
	}
}

func TestAListByOwnerKeepsTheHoldOfARestartedProcess(t *testing.T) {
	t.Parallel()
	const token = "web-3:" + uniqueToken
	s := newSite(t, lab.Process, 1)
	server := s.database(0)
	s.setIdle("lock:dead", token, time.Hour)
	server.Set(t.Context(), "lock:new", token, time.Hour)
	server.Set(t.Context(), "lock:live", token, time.Hour)
	var renewals atomic.Int64
	url := beforeRequests(t, strings.TrimPrefix(s.urls[0], "redis://"), func([]byte) {
		server.Expire(t.Context(), "lock:live", time.Hour+time.Duration(renewals.Add(1))*time.Minute)
	})
	e := s.run("release", "--owner", "web-3", "--yes", "--node", url)
	wantCode(t, e, exit.NotThere)
	wantText(t, e, "lock:live: not released", "left out 1 lock: its holder renews it", "can go unnoticed")
	wantText(t, e, "lock:dead: not released", "RUNNING", "dlock release lock:dead")
	wantText(t, e, "lock:new: not released")
	wantText(t, s.run("release", "lock:live", "--owner", "web-3", "--yes", "--node", url), "lock:live: released")
}

func TestAListByOwnerShowsTheCurrentTTLOfARenewedHold(t *testing.T) {
	t.Parallel()
	s := newSite(t, lab.Process, 1)
	server := s.database(0)
	server.Set(t.Context(), "lock:dead", "web-3:"+uniqueToken, time.Hour)
	server.Set(t.Context(), "lock:live", "web-3:"+uniqueToken, time.Hour)
	var reads atomic.Int64
	url := beforeRequests(t, strings.TrimPrefix(s.urls[0], "redis://"), func(request []byte) {
		if bytes.Contains(bytes.ToLower(request), []byte("pttl\r\n$9\r\nlock:live")) {
			server.Expire(t.Context(), "lock:live", time.Duration(reads.Add(1))*time.Hour+30*time.Minute)
		}
	})
	e := s.run("release", "--owner", "web-3", "--yes", "--node", url)
	wantText(t, e, "its holder renews it")
	// The first read has 1h. Polls in the background add to the count of reads.
	if !regexp.MustCompile(`lock:live .* ([2-9]|\d\d)h`).MatchString(e.err) {
		t.Errorf("the list has the TTL of the first read:\n%s", e.err)
	}
}

func TestClosedConnectionsDoNotStopTheReleaseOfUniqueTokens(t *testing.T) {
	t.Parallel()
	for _, locks := range []int{1, 3, 40} {
		s := newSite(t, lab.Process, 1)
		h := &holdHistory{t: t, server: s.database(0), word: uniqueToken, changed: map[string]bool{"lock:next:000": true}}
		h.fill("lock:", locks)
		h.fill("lock:next:", 1)
		questions := 0
		e := prompted(t, []string{"DLOCK_NODES=" + s.urls[0], "DLOCK_AUDIT=none"}, strings.Fields("release --match lock:* --if-held-for 1h"), func() bool {
			h.server.Do(t.Context(), "CLIENT", "KILL", "TYPE", "normal")
			h.server.Set(t.Context(), "lock:next:000", "6"+uniqueToken[1:], 0)
			questions++
			return questions == 1
		})
		h.check(e, allOf)
	}
}

func TestTheNextHolderIsNotCalledALeftover(t *testing.T) {
	t.Parallel()
	s := newSite(t, lab.Process, 5)
	direct := strings.TrimPrefix(s.urls[0], "redis://")
	// The next holder finishes during the release, so that the lock is free afterwards.
	s.urls[0] = beforeRequests(t, direct, func(request []byte) {
		if bytes.Contains(request, []byte(uniqueToken)) {
			s.do([]int{3, 4, 5}, "DEL", "lock:a")
		}
	})
	for _, acquired := range [][]int{{3, 4, 5}, {3, 4}} {
		s.do([]int{1, 2}, "SET", "lock:a", uniqueToken)
		s.do(acquired, "SET", "lock:a", "next", "EX", 600)
		e := s.run("release", "lock:a", "--token", uniqueToken)
		wantText(t, e, "The lock is free.")
		wantUnsaid(t, e, "release it too")
	}
}
