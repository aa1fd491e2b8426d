package who

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/trace"
)

// tokenScene is a log in which each node was sampled for a minute.
type tokenScene struct {
	tokenLog
	tokens uint64
}

func newTokenScene(nodes int) *tokenScene {
	s := &tokenScene{tokenLog: tokenLog{isLock: dialect.SaysLock}}
	for i := range nodes {
		whole := tokenSample{since: epoch, until: epoch.Add(time.Minute)}
		s.nodes = append(s.nodes, &nodeTokens{name: fmt.Sprint("n", i+1), samples: []tokenSample{whole}})
	}
	return s
}

// try adds one attempt every 3 s. Each has a letter for each node: g is granted and released, o the same with a token of its
// own, r is refused, h is not released, and - does not arrive. The client has another address on each node.
func (s *tokenScene) try(key, host string, attempts string) {
	for n, attempt := range strings.Fields(attempts) {
		s.tokens += 100
		for i, result := range attempt {
			m := &s.nodes[i].samples[0]
			at := epoch.Add(time.Duration(n+1) * 3 * time.Second)
			use := trace.TokenUse{Key: key, Token: s.tokens, Host: fmt.Sprint(host, i+1), At: at}
			use.Addr = use.Host + ":5000"
			if result == 'o' {
				use.Token += uint64(i)
			}
			if result != '-' {
				m.Sent = append(m.Sent, use.Token)
				m.Uses = append(m.Uses, use)
			}
			if result == 'g' || result == 'o' {
				use.Releases = true
				m.Uses = append(m.Uses, use)
			}
		}
	}
}

func (s *tokenScene) said() string {
	var all []string
	for _, skip := range s.reach().Skips {
		all = append(all, fmt.Sprint(skip.Hosts, skip.Reached, skip.Missed, skip.OtherHosts))
	}
	return strings.Join(all, "; ")
}

func TestOnlyGrantedAndReleasedTokensShowSkippedNodes(t *testing.T) {
	for name, c := range map[string]struct{ a, b, want string }{
		"one node":           {a: "g-- g-- g--", want: "[a1] [n1] [n2 n3] []"},
		"a quorum":           {a: "-gg -gg -gg", want: "[a2] [n2 n3] [n1] []"},
		"two of five":        {a: "-g-g- -g-g-", want: "[a2] [n2 n4] [n1 n3 n5] []"},
		"an old list":        {a: "--g --g", b: "ggg", want: "[a3] [n3] [n1 n2] [b1 b2]"},
		"different nodes":    {a: "g-g g-g g-g", b: "-gg -gg -gg", want: "[a1] [n1 n3] [n2] [b2]; [b2] [n2 n3] [n1] [a1]"},
		"refused in between": {a: "g-- r-- g--", want: "[a1] [n1] [n2 n3] []"},

		"all nodes":                {a: "ggg ggr grg"},
		"one attempt":              {a: "g--"},
		"stops at a refusal":       {a: "r-- r-- r--"},
		"stops at a later refusal": {a: "gr--- gr--- gr---"},
		"stops at a quorum":        {a: "gg- gg- gg-"},
		"any quorum":               {a: "-gg g-g -gg g-g gg-"},
		"on its way":               {a: "h-- h-- h--"},
		"has reconnected":          {a: "-gg -gg -gg ggg"},
		"a token per node":         {a: "ooo ooo ooo"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newTokenScene(len(strings.Fields(c.a)[0]))
			s.try("lock:a", "a", c.a)
			s.try("lock:a", "b", c.b)
			if got := s.said(); got != c.want {
				t.Errorf("%q, want %q", got, c.want)
			}
		})
	}
}

func TestANodeThatWasNotSampledAtTheTimeIsNotMissed(t *testing.T) {
	s := newTokenScene(3)
	s.try("lock:a", "a", "g-- g-- g--")
	s.nodes[1].samples[0].since = epoch.Add(7 * time.Second)
	if got, want := s.said(), "[a1] [n1] [n3] []"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestOnlyAClientOfTheFirstQuorumMayHaveStoppedThere(t *testing.T) {
	for attempt, want := range map[string]bool{"gg-": true, "ggg--": true, "g-g": false, "g--": false, "gggg-": false} {
		s := newTokenScene(len(attempt))
		s.try("lock:a", "a", strings.Repeat(attempt+" ", 3))
		for _, n := range s.nodes {
			n.clients = map[string]Client{}
		}
		skips := s.reach().Skips
		if len(skips) != 1 || skips[0].MayStopAtQuorum != want {
			t.Errorf("%s: %+v", attempt, skips)
		}
	}
}

func TestAClientOfTheFirstQuorumIsListedOnlyWithoutAConnectionToTheOthers(t *testing.T) {
	for list, isSkip := range map[string]bool{
		"addr=10.0.0.1:1 cmd=set user=app":      false,
		"addr=10.0.0.2:1 cmd=set user=app":      true,
		"addr=10.0.0.1:1 cmd=auth user=app":     false,
		"addr=10.0.0.1:1 cmd=auth user=default": true,
		"addr=10.0.0.1:1 cmd=wait user=app":     true,
		"addr=10.0.0.1:1 cmd=pttl name=dlock":   true,
	} {
		s := newTokenScene(3)
		s.try("lock:a", "10.0.0.", "gg- gg- gg-")
		s.nodes[2].clients, _ = parseClients(list, epoch)
		if got := s.said(); (got != "") != isSkip {
			t.Errorf("%s: %q", list, got)
		}
	}
}

func TestTheLocksOfAGroupCountTogetherAndDataNotAtAll(t *testing.T) {
	s := newTokenScene(3)
	for _, key := range []string{"lock:order:1", "lock:order:2", "request:1", "request:2"} {
		s.try(key, "a", "-g-")
	}
	skips := s.reach().Skips
	if len(skips) != 1 || len(skips[0].Keys) != 2 || !strings.HasPrefix(skips[0].Keys[0], "lock:order:") {
		t.Errorf("%+v", skips)
	}
}

func TestForgottenSamplesAndGapsCoverNothing(t *testing.T) {
	second := func(n int) time.Time { return epoch.Add(time.Duration(n) * time.Second) }
	var n nodeTokens
	for i := range 100 {
		n.add(tokenSample{since: second(i), until: second(i + 1)}, i != 80)
	}
	for at, want := range map[int]bool{10: false, 60: true, 80: false, 90: true, 100: false} {
		if n.covers(second(at), second(at)) != want {
			t.Errorf("second %d: want %t", at, want)
		}
	}
}

func TestAShortLivedProcessIsReportedOnlyWithoutAQuorum(t *testing.T) {
	for attempts, want := range map[string]string{"-gg -gg -gg": "", "-g- -g- -g-": "[a2] [n2] [n1 n3] []"} {
		s := newTokenScene(3)
		s.try("lock:a", "a", attempts)
		for _, n := range s.nodes {
			for i := range n.samples[0].Uses {
				u := &n.samples[0].Uses[i]
				u.Addr = fmt.Sprint(u.Host, ":", u.Token)
			}
		}
		if got := s.said(); got != want {
			t.Errorf("%s: %q, want %q", attempts, got, want)
		}
	}
}
