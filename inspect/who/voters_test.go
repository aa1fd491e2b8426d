package who

import (
	"context"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/inspect/trace"
	"dlock/lockcore/node"
)

// Of three voters the first has the other locks, and lacks the one that is contended.
func TestALockIsSampledOnAVoterThatLacksIt(t *testing.T) {
	t.Parallel()
	l := startServers(t, 3)
	contend(t, l.URLs()...)
	labtest.Client(t, l.Nodes()[0]).Set(t.Context(), testKey, tokenB, time.Hour)
	for _, key := range []string{"lock:a", "lock:b", "lock:c", "lock:d"} {
		for i, n := range l.Nodes() {
			if i == 0 || (i == 1) == (key < "lock:c") {
				labtest.Client(t, n).Set(t.Context(), key, tokenC, time.Hour)
			}
		}
	}
	s := openSession(t, node.Options{}, l.URLs()...)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	r, err := s.Follow(ctx, Request{Keys: []string{"lock:a", "lock:b", "lock:c", "lock:d", testKey}, Force: true}, func(r Report) {
		if got, _ := r.Lock(testKey); len(got.Holders) > 0 && got.Holders[0].Certainty == Certain && len(got.Waiters) > 0 {
			cancel()
		}
	})
	got, _ := r.Lock(testKey)
	if err != nil || len(got.Holders) != 1 || len(got.Waiters) != 1 || len(r.Servers) != 1 || r.Servers[0].Addr != s.nodes[0].Addr() {
		t.Fatalf("%v: %+v", err, r)
	}
}

// votedLock has a letter for each node: a or b stores that token, - is free and x is unreachable.
func votedLock(answers string) map[string]*inspect.Lock {
	l := &inspect.Lock{Votes: inspect.Votes{Need: len(answers)/2 + 1, Of: len(answers)}}
	for _, c := range answers {
		answer := map[rune]inspect.Answer{'-': inspect.AnswerFree, 'x': inspect.AnswerUnreachable}[c]
		if answer == "" {
			answer = inspect.AnswerHeld
			l.Owners = append([]inspect.Owner{{Token: string(c), Holds: strings.Count(answers, string(c)) >= l.Votes.Need}}, l.Owners...)
		}
		l.Copies = append(l.Copies, inspect.Copy{Answer: answer, Token: string(c), HasToken: answer == inspect.AnswerHeld})
	}
	return map[string]*inspect.Lock{"k": l}
}

func TestTwoReadsConfirmAHolderOnOtherNodes(t *testing.T) {
	confirmed, once := trace.Elsewhere{Token: "a", Confirmed: true}, trace.Elsewhere{Token: "a"}
	for reads, want := range map[string]trace.Elsewhere{
		"--aaa":             once,
		"aaaaa --aaa":       once,
		"--bbb --aaa":       once,
		"--aaa --aaa":       confirmed,
		"--aaa --aaa xxxxx": confirmed,
		"--aaa --aaa x-aaa": confirmed,
		"--aaa --aax":       confirmed,
		"--aaa ---aa":       {},
		"--aaa --aaa a-aaa": {},
		"--aaa --aaa -----": {},
		"-axxx -axxx":       {},
	} {
		var v voters
		for answers := range strings.FieldsSeq(reads) {
			v.recordRead(votedLock(answers))
		}
		got := v.absentFrom(0)["k"]
		if got != want {
			t.Errorf("%s: %+v, want %+v", reads, got, want)
		}
	}
}

func TestTheTraceLeavesANodeOnlyIfClientsHave(t *testing.T) {
	for name, c := range map[string]struct {
		reads        [2]string
		getsCommands bool
		want         int
	}{
		"handovers without it":          {[2]string{"--aaa", "--bbb"}, false, 2},
		"handovers that it has refused": {[2]string{"--aaa", "--bbb"}, true, 0},
		"a quiet lock that it lacks":    {[2]string{"--aaa", "--aaa"}, false, 0},
	} {
		var v voters
		srv := &server{knownExpiries: knownExpiries{tracedSince: epoch}}
		for second := range 10 {
			srv.sampled = epoch.Add(time.Duration(second) * time.Second)
			if c.getsCommands {
				srv.replayed = map[string]trace.Lock{"k": {Last: srv.sampled}}
			}
			v.followClients(srv, v.recordRead(votedLock(c.reads[second%2])))
		}
		if v.sampled != c.want {
			t.Errorf("%s: node %d, want %d", name, v.sampled, c.want)
		}
	}
}

func TestAHolderThatLosesItsQuorumIsNoAttempt(t *testing.T) {
	for reads, want := range map[string]string{"aa---": "a", "bbbbb aa-xx": "a", "aa--- aaa--": "", "aaaaa aa--- aa---": "", "aaaaa a-bbb": ""} {
		var v voters
		var below map[string]string
		for answers := range strings.FieldsSeq(reads) {
			below = v.recordGrants(votedLock(answers), 0)
		}
		if below["k"] != want {
			t.Errorf("%s: %q, want %q", reads, below["k"], want)
		}
	}
}

func TestATokenPerNodeIsNoAttempt(t *testing.T) {
	states := votedLock("abcde")
	states["k"].Owners = nil
	below := new(voters).recordGrants(states, 0)
	if len(below) > 0 {
		t.Error(below)
	}
}
