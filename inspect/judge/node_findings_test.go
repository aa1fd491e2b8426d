package judge

import (
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/inspect/evidence"
	"dlock/lockcore"
)

func ids(findings []NodeFinding) []string {
	var out []string
	for _, f := range findings {
		out = append(out, f.ID+"/"+string(f.Severity)+"/"+strings.Join(f.Nodes, "+"))
	}
	return out
}

// voter is a server without anything to find.
func voter(name string, change ...func(*ServerFacts)) ServerFacts {
	s := ServerFacts{Name: name, Addr: "10.0.0." + name[1:] + ":6379", Answers: true, Facts: evidence.Facts{
		Role: "master", Version: "7.2.4", RunID: "run-" + name, ReplID: "repl-" + name, Eviction: "noeviction",
		Uptime: evidence.Known(100 * time.Hour), AOF: evidence.Known(true), Save: evidence.Known(""), StopsOnSaveError: evidence.Known(true),
		MinReplicas: evidence.Known(0), MaxMemory: evidence.Known[int64](0), UsedMemory: evidence.Known[int64](1 << 20),
	}}
	for _, do := range change {
		do(&s)
	}
	return s
}

func TestNodeFindings(t *testing.T) {
	now := time.Now()
	fact := func(change func(*evidence.Facts)) func(*ServerFacts) {
		return func(s *ServerFacts) { change(&s.Facts) }
	}
	clock := func(offset, slack time.Duration) func(*ServerFacts) {
		return fact(func(f *evidence.Facts) {
			f.Clock = evidence.ClockReading{Known: true, Server: now.Add(offset), Ours: now, Slack: slack}
		})
	}
	replicaOf := func(addr, replID string) func(*ServerFacts) {
		return fact(func(f *evidence.Facts) { f.Role, f.Master, f.ReplID = "replica", addr, replID })
	}
	for _, c := range []struct {
		what     string
		topology evidence.Topology
		servers  []ServerFacts
		change   func(*DeploymentFacts)
		want     []string
		says     string // in the text of the first
	}{
		{what: "nothing", servers: []ServerFacts{voter("n1"), voter("n2"), voter("n3")}},
		{what: "nothing is known", servers: []ServerFacts{{Name: "n1", Answers: true}, {Name: "n2", Answers: true}, {Name: "n3", Answers: true}}},
		{
			what: "silent nodes have no findings of old facts", servers: []ServerFacts{
				voter("n1", func(s *ServerFacts) { s.Answers = false; s.Facts.Eviction = "allkeys-lru"; s.Facts.RunID = "run-n2" }), voter("n2"),
			},
		},

		{what: "one server twice", servers: []ServerFacts{
			voter("n1"), voter("n2"), voter("n3", fact(func(f *evidence.Facts) { f.RunID, f.ReplID = "run-n1", "repl-n1" })),
		},
			want: []string{"same-server/high/n1+n3"},
			says: "n1 and n3 are the same server, so its vote counts twice. Of 3 votes, only 2 are independent, so the quorum of 2 is misleading."},
		{what: "one server three times", servers: []ServerFacts{
			voter("n1"), voter("n2", fact(func(f *evidence.Facts) { f.RunID = "run-n1" })), voter("n3", fact(func(f *evidence.Facts) { f.RunID = "run-n1" })),
		},
			want: []string{"same-server/high/n1+n2+n3"}, says: "only 1 is independent"},
		{what: "master and replica by address", servers: []ServerFacts{voter("n1"), voter("n2", replicaOf("10.0.0.1:6379", "")), voter("n3")},
			want: []string{"replica-voter/high/n2"}, says: "replica of n1: it only mirrors its primary's vote. Of 3 votes, only 2 are"},
		{what: "master and replica by replication id", servers: []ServerFacts{voter("n1"), voter("n2", replicaOf("localhost:6379", "repl-n1")), voter("n3")},
			want: []string{"replica-voter/high/n2"}, says: "replica of n1: "},
		{what: "two replicas of a server that is not listed",
			servers: []ServerFacts{voter("n1"), voter("n2", replicaOf("h:1", "x")), voter("n3", replicaOf("h:1", "x"))},
			want:    []string{"replica-voter/high/n2", "replica-voter/high/n3"},
			says:    "replica of h:1: it only mirrors its primary's vote. Of 3 votes, only 2 are"},
		{what: "two replicas of a server that neither reaches",
			servers: []ServerFacts{voter("n1"), voter("n2", replicaOf("h:1", "x")), voter("n3", replicaOf("h:1", "y"))},
			want:    []string{"replica-voter/high/n2", "replica-voter/high/n3"}, says: "Of 3 votes, only 2 are"},
		{what: "two replicas of a voter that is down", servers: []ServerFacts{
			{Name: "n1", Addr: "10.0.0.1:6379"}, voter("n2", replicaOf("10.0.0.1:6379", "x")), voter("n3", replicaOf("10.0.0.1:6379", "x")),
		},
			want: []string{"replica-voter/high/n2", "replica-voter/high/n3"},
			says: "n2 is a replica of n1: it only mirrors its primary's vote. Of 3 votes, only 1 is"},
		{what: "a replica of a server that is not listed", servers: []ServerFacts{voter("n1"), voter("n2"), voter("n3", replicaOf("h:1", "x"))},
			want: []string{"replica-voter/high/n3"}, says: "it only mirrors its primary's vote."},
		{what: "a replica alone", topology: evidence.Single, servers: []ServerFacts{voter("n1", replicaOf("h:1", "x"))},
			want: []string{"replica-voter/high/n1"}, says: "replica of h:1: it may be behind"},

		{what: "clocks apart", servers: []ServerFacts{
			voter("n1", clock(0, 0)), voter("n2", clock(-time.Second, time.Millisecond)), voter("n3", clock(time.Second, time.Millisecond)),
		},
			want: []string{"clock-offset/medium/n2+n3"}, says: "n3 is 2s (± 2ms) ahead of n2"},
		{what: "clocks that may be together", servers: []ServerFacts{voter("n1", clock(0, 0)), voter("n2", clock(200*time.Millisecond, 150*time.Millisecond))}},
		{what: "a clock apart from ours alone", topology: evidence.Single, servers: []ServerFacts{voter("n1", clock(time.Hour, 0))}},
		{what: "ahead", servers: []ServerFacts{voter("n1", fact(func(f *evidence.Facts) { f.Jump, f.Jumped = 3*time.Second, now.Add(-time.Minute) }))},
			want: []string{"clock-jump/high/n1"}, says: "jumped forward by 3s, 1m ago: every lock on it expires that much earlier"},
		{
			what: "back", servers: []ServerFacts{voter("n1", fact(func(f *evidence.Facts) { f.Jump, f.Jumped = -3*time.Second, now }))},
			want: []string{"clock-jump/medium/n1"}, says: "back by 3s",
		},
		{what: "long ago", servers: []ServerFacts{voter("n1", fact(func(f *evidence.Facts) { f.Jump, f.Jumped = time.Hour, now.Add(-time.Hour) }))}},

		{what: "evicts any", servers: []ServerFacts{voter("n1", fact(func(f *evidence.Facts) {
			f.Eviction, f.MaxMemory, f.Evicted = "allkeys-lru", evidence.Known[int64](1<<30), evidence.Known[int64](7)
			f.UsedMemory = evidence.Known[int64](1<<30 - 1)
		}))},
			want: []string{"eviction/high/n1"},
			says: "any key (allkeys-lru) when memory is full: a lock can be evicted before it expires. It has evicted 7 so far."},
		{
			what: "evicts what expires", servers: []ServerFacts{
				voter("n1", fact(func(f *evidence.Facts) { f.Eviction, f.MaxMemory = "volatile-ttl", evidence.Maybe[int64]{} })),
			}, want: []string{"eviction/high/n1"}, says: "including locks",
		},
		{
			what: "without a limit", servers: []ServerFacts{voter("n1", fact(func(f *evidence.Facts) { f.Eviction = "volatile-lru" }))},
			want: []string{"eviction/low/n1"}, says: "currently unset",
		},
		{
			what: "full", servers: []ServerFacts{voter("n1", fact(func(f *evidence.Facts) { f.MaxMemory = evidence.Known[int64](1 << 20) }))},
			want: []string{"out-of-memory/high/n1"}, says: "(OOM): no lock can be acquired there. Held locks can still be released",
		},
		{what: "full, and evicting what expires",
			servers: []ServerFacts{voter("n1", fact(func(f *evidence.Facts) { f.MaxMemory, f.Eviction = evidence.Known[int64](1<<20), "volatile-lru" }))},
			want:    []string{"eviction/high/n1"}},
		{what: "full, and no key expires", servers: []ServerFacts{voter("n1", fact(func(f *evidence.Facts) {
			f.MaxMemory, f.Eviction, f.Evictable = evidence.Known[int64](1<<20), "volatile-lru", evidence.Known[int64](0)
		}))}, want: []string{"eviction/high/n1", "out-of-memory/high/n1"}},
		{what: "full, with new errors", servers: []ServerFacts{voter("n1", fact(func(f *evidence.Facts) {
			f.MaxMemory, f.Eviction, f.At, f.OOMErrorsAt = evidence.Known[int64](1<<20), "volatile-lru", now, now
		}))}, want: []string{"eviction/high/n1", "out-of-memory/high/n1"}},
		{what: "full, with old errors", servers: []ServerFacts{voter("n1", fact(func(f *evidence.Facts) {
			f.MaxMemory, f.Eviction, f.At, f.OOMErrorsAt = evidence.Known[int64](1<<20), "volatile-lru", now, now.Add(-time.Hour)
		}))}, want: []string{"eviction/high/n1"}},
		{
			what: "full and evicting any", servers: []ServerFacts{
				voter("n1", fact(func(f *evidence.Facts) { f.MaxMemory, f.Eviction = evidence.Known[int64](1<<20), "allkeys-random" })),
			}, want: []string{"eviction/high/n1"},
		},
		{
			what: "a full replica", topology: evidence.Single, servers: []ServerFacts{
				voter("n1", replicaOf("h:1", "x"), fact(func(f *evidence.Facts) { f.MaxMemory = evidence.Known[int64](1) })),
			}, want: []string{"replica-voter/high/n1"},
		},

		{
			what: "keeps nothing", servers: []ServerFacts{voter("n1", fact(func(f *evidence.Facts) { f.AOF = evidence.Known(false) }))},
			want: []string{"no-persistence/medium/n1"},
		},
		{
			what: "keeps nothing, alone", topology: evidence.Single, servers: []ServerFacts{
				voter("n1", fact(func(f *evidence.Facts) { f.AOF = evidence.Known(false) })),
			}, want: []string{"no-persistence/low/n1"},
		},
		{
			what: "keeps snapshots", servers: []ServerFacts{
				voter("n1", fact(func(f *evidence.Facts) { f.AOF, f.Save = evidence.Known(false), evidence.Known("3600 1") })),
			},
		},
		{
			what: "save is not known", servers: []ServerFacts{
				voter("n1", fact(func(f *evidence.Facts) { f.AOF, f.Save = evidence.Known(false), evidence.Maybe[string]{} })),
			},
		},
		{
			what: "started lately", servers: []ServerFacts{voter("n1", fact(func(f *evidence.Facts) { f.Uptime = evidence.Known(10 * time.Minute) }))},
			want: []string{"restarted/low/n1"}, says: "n1 started 10m ago.",
		},
		{
			what: "started within a lock's life", servers: []ServerFacts{
				voter("n1", fact(func(f *evidence.Facts) { f.Uptime = evidence.Known(2 * time.Hour) })),
			}, change: func(d *DeploymentFacts) { d.Servers[0].longest = 3 * time.Hour },
			want: []string{"restarted/medium/n1"}, says: "may have lost locks (TTLs are up to 3h)",
		},
		{
			what: "without persistence, at what may be its first start", servers: []ServerFacts{
				voter("n1", fact(func(f *evidence.Facts) { f.Uptime, f.AOF = evidence.Known(2*time.Hour), evidence.Known(false) })),
			}, change: func(d *DeploymentFacts) { d.Servers[0].longest = 3 * time.Hour }, want: []string{"no-persistence/medium/n1", "restarted/medium/n1"},
		},
		{what: "restarted, with an outdated uptime", servers: []ServerFacts{voter("n1", fact(func(f *evidence.Facts) {
			f.Uptime, f.Restarted = evidence.Known[time.Duration](0), now.Add(-4*time.Second)
		}))}, want: []string{"restarted/medium/n1"}, says: "restarted 4s ago"},
		{
			what: "restarted before our eyes", servers: []ServerFacts{
				voter("n1", fact(func(f *evidence.Facts) { f.Uptime, f.Restarted = evidence.Known(time.Minute), now.Add(-time.Minute) })),
			}, want: []string{"restarted/medium/n1"}, says: "restarted 1m ago",
		},
		{what: "and it forgot", servers: []ServerFacts{voter("n1", fact(func(f *evidence.Facts) {
			f.Uptime, f.Restarted, f.AOF = evidence.Known(time.Minute), now.Add(-time.Minute), evidence.Known(false)
		}))}, want: []string{"restarted/high/n1", "no-persistence/medium/n1"}, says: "two holders"},
		{what: "and had nothing to forget", servers: []ServerFacts{voter("n1",
			func(s *ServerFacts) { s.Lost, s.longest = evidence.Known[time.Duration](0), time.Hour }, fact(func(f *evidence.Facts) {
				f.Uptime, f.Restarted, f.AOF = evidence.Known(time.Minute), now.Add(-time.Minute), evidence.Known(false)
			}))}, want: []string{"no-persistence/medium/n1", "restarted/medium/n1"}},
		{what: "and forgot what lives on",
			servers: []ServerFacts{voter("n1", func(s *ServerFacts) { s.Lost = evidence.Known(3 * time.Hour) }, fact(func(f *evidence.Facts) {
				f.Uptime, f.Restarted, f.AOF = evidence.Known(2*time.Hour), now.Add(-2*time.Hour), evidence.Known(false)
			}))}, want: []string{"restarted/high/n1", "no-persistence/medium/n1"}, says: "and may have lost locks. Their holders may still be running."},
		{what: "that was long ago", servers: []ServerFacts{voter("n1", fact(func(f *evidence.Facts) {
			f.Uptime, f.Restarted, f.AOF = evidence.Known(lossShown), now.Add(-lossShown), evidence.Known(false)
		}))}, want: []string{"no-persistence/medium/n1", "restarted/medium/n1"}},

		{
			what: "too few replicas", servers: []ServerFacts{
				voter("n1", fact(func(f *evidence.Facts) { f.MinReplicas, f.Good = evidence.Known(2), evidence.Known(1) })),
			}, want: []string{"no-replicas/high/n1"}, says: "1 replica is in sync, fewer than the 2",
		},
		{
			what: "enough replicas", servers: []ServerFacts{
				voter("n1", fact(func(f *evidence.Facts) { f.MinReplicas, f.Good = evidence.Known(1), evidence.Known(1) })),
			},
		},
		{
			what: "writes are paused", servers: []ServerFacts{voter("n1", fact(func(f *evidence.Facts) { f.Paused = true }))},
			want: []string{"paused/high/n1"}, says: "CLIENT PAUSE",
		},
		{
			what: "no replica, and CONFIG is not permitted", servers: []ServerFacts{
				voter("n1", fact(func(f *evidence.Facts) { f.MinReplicas, f.Good = evidence.Maybe[int]{}, evidence.Known(0) })),
			}, want: []string{"no-replicas/high/n1"},
		},
		{
			what: "a snapshot failed", servers: []ServerFacts{
				voter("n1", fact(func(f *evidence.Facts) { f.SaveFailed, f.Save = true, evidence.Known("60 1") })),
			}, want: []string{"misconf/high/n1"}, says: "snapshot",
		},
		{
			what: "it failed, and neither CONFIG nor PING is permitted", servers: []ServerFacts{
				voter("n1", fact(func(f *evidence.Facts) { f.SaveFailed, f.Save = true, evidence.Maybe[string]{} })),
			}, want: []string{"misconf/medium/n1"}, says: "may reject",
		},
		{what: "it failed, and PING is accepted", servers: []ServerFacts{voter("n1", fact(func(f *evidence.Facts) {
			f.SaveFailed, f.Save, f.PingMisconf = true, evidence.Maybe[string]{}, evidence.Known(false)
		}))}},
		{what: "it failed and nothing depends on it", servers: []ServerFacts{voter("n1", fact(func(f *evidence.Facts) {
			f.SaveFailed, f.Save, f.StopsOnSaveError = true, evidence.Known("60 1"), evidence.Known(false)
		}))}},
		{
			what: "the file cannot be written", servers: []ServerFacts{voter("n1", fact(func(f *evidence.Facts) { f.AppendFailed = true }))},
			want: []string{"misconf/high/n1"}, says: "append-only",
		},

		{what: "a replica without its master", topology: evidence.Single,
			servers: []ServerFacts{voter("n1", replicaOf("h:1", "x"), fact(func(f *evidence.Facts) { f.Behind = true }))},
			want:    []string{"out-of-step/high/n1", "replica-voter/high/n1"}, says: "link to its primary is down"},
		{
			what: "loading", servers: []ServerFacts{voter("n1", fact(func(f *evidence.Facts) { f.Loading = true }))},
			want: []string{"loading/high/n1"}, says: "n1 is still loading its data",
		},
		{
			what: "a shard of a cluster, as one", topology: evidence.Cluster,
			servers: []ServerFacts{voter("n1", fact(func(f *evidence.Facts) { f.Cluster = true }))},
		},
		{
			what: "a shard", topology: evidence.Single, servers: []ServerFacts{voter("n1", fact(func(f *evidence.Facts) { f.Cluster = true }))},
			want: []string{"cluster-shard/high/n1"},
		},
		{what: "ancient", servers: []ServerFacts{voter("n1", fact(func(f *evidence.Facts) { f.Version = "2.6.17" }))}, want: []string{"old-version/high/n1"}},
		{
			what: "unsupported", servers: []ServerFacts{voter("n1", fact(func(f *evidence.Facts) { f.Version = "5.0.14" }))},
			want: []string{"old-version/low/n1"},
		},
		{what: "oldest supported", servers: []ServerFacts{voter("n1", fact(func(f *evidence.Facts) { f.Version = "6.0.0" }))}},
		{what: "old", servers: []ServerFacts{voter("n1", fact(func(f *evidence.Facts) { f.Version = "4.0.14" }))}, want: []string{"old-version/medium/n1"}},
		{what: "a version of another form", servers: []ServerFacts{voter("n1", fact(func(f *evidence.Facts) { f.Version = "x.y" }))}},

		{
			what: "not serving", servers: []ServerFacts{
				voter("n1", func(s *ServerFacts) { s.Answers, s.Down, s.Refusal = false, true, "LOADING Redis is loading" }),
			}, want: []string{"not-serving/high/n1"}, says: "LOADING Redis is loading.",
		},
		{
			what: "keys that are off limits", servers: []ServerFacts{voter("n1", func(s *ServerFacts) { s.Barred = 3 })},
			want: []string{"forbidden-keys/medium/n1"}, says: "3 keys that match",
		},
		{
			what: "a shard is down", topology: evidence.Cluster, servers: []ServerFacts{
				voter("n1"), voter("n2", func(s *ServerFacts) { s.Answers, s.Down, s.Slots = false, true, 5461 }),
			}, want: []string{"shard-down/high/n2"}, says: "(10.0.0.2:6379) is unreachable: locks in its slots (5461 of",
		},
		{
			what: "slots without a server", topology: evidence.Cluster, servers: []ServerFacts{voter("n1")},
			change: func(d *DeploymentFacts) { d.Uncovered = 1 }, want: []string{"slots-uncovered/high/"},
		},
		{
			what: "sentinels are silent", topology: evidence.Sentinel, servers: []ServerFacts{voter("n1")}, change: func(d *DeploymentFacts) {
				d.Lost, d.Why = []string{"n1"}, []string{"connection refused"}
			}, want: []string{"lookup-failed/medium/n1"},
		},
		{what: "worst first", servers: []ServerFacts{
			voter("n1", fact(func(f *evidence.Facts) { f.Uptime, f.AOF = evidence.Known(time.Minute), evidence.Known(false) })),
			voter("n2", fact(func(f *evidence.Facts) { f.AppendFailed = true }))},
			want: []string{"misconf/high/n2", "no-persistence/medium/n1", "restarted/low/n1"}},
	} {
		d := DeploymentFacts{Topology: c.topology, Quorum: len(c.servers)/2 + 1, Servers: c.servers}
		if d.Topology == "" {
			d.Topology = evidence.Redlock
		}
		if c.change != nil {
			c.change(&d)
		}
		got := nodeFindings(d, now)
		if !slices.Equal(ids(got), c.want) {
			t.Errorf("%s: %q, want %q", c.what, ids(got), c.want)
			continue
		}
		for n, f := range got {
			if f.Advice == "" || !strings.HasSuffix(f.Text, ".") || !strings.HasSuffix(f.Advice, ".") {
				t.Errorf("%s: %+v", c.what, f)
			}
			if n == 0 && !strings.Contains(f.Text, c.says) {
				t.Errorf("%s: %q is not in %q", c.what, c.says, f.Text)
			}
		}
	}
}

// What a server has forgotten may still be held as long as locks live that were there
// before it was started, and not as long as those that came later.
func TestLocksThatCameLaterWereNotForgotten(t *testing.T) {
	started := time.Now().Add(-time.Hour)
	for _, c := range []struct {
		what    string
		since   time.Duration // after the start; 0 is not known
		minimum bool
		answer  Answer
		other   time.Duration // for how long the other server runs
		counts  bool
	}{
		{"taken later", time.Minute, false, AnswerHeld, 2 * time.Hour, false},
		{"taken later, elsewhere", time.Minute, false, AnswerFree, 2 * time.Hour, false},
		{"taken before", -time.Minute, false, AnswerHeld, 2 * time.Hour, true},
		{"of unknown age, and there", time.Minute, true, AnswerHeld, 2 * time.Hour, false},
		{"of unknown age, and missing", time.Minute, true, AnswerFree, 2 * time.Hour, true},
		{"not known since when, and missing", 0, false, AnswerFree, 2 * time.Hour, true},
		{"of unknown age, where all servers are new", 0, false, AnswerFree, time.Hour, false},
	} {
		l := &Lock{
			State: Held, FullTTL: 24 * time.Hour, HeldIsMinimum: c.minimum, Copies: []Copy{{Node: "n1", Answer: c.answer}, {Node: "n2", Answer: AnswerHeld}},
		}
		runs := func(name string, up time.Duration) ServerFacts {
			return voter(name, func(s *ServerFacts) {
				s.Facts.At, s.Facts.Uptime, s.Facts.AOF = started.Add(time.Hour), evidence.Known(up), evidence.Known(false)
			})
		}
		d := DeploymentFacts{Servers: []ServerFacts{runs("n1", time.Hour), runs("n2", c.other)}}
		if c.since != 0 {
			l.HeldSince = started.Add(c.since)
		}
		if got := d.longestBefore([]*Lock{l}, &d.Servers[0]); got > 0 != c.counts {
			t.Errorf("%s: %v", c.what, got)
		}
	}
}

func TestQuarantineFindings(t *testing.T) {
	now := time.Date(2026, 5, 4, 21, 0, 0, 0, time.Local)
	// marked is a voter with a marker, whose clock is ahead of ours by an hour.
	marked := func(name string, left time.Duration) ServerFacts {
		m := evidence.Marker{There: true, Longest: 10 * time.Second, Run: "run"}
		if left != 0 {
			m.Until = now.Add(time.Hour + left)
		}
		return voter(name, func(s *ServerFacts) {
			s.Facts.Marker, s.Facts.RunID = m, "run"
			s.Facts.Clock = evidence.ClockReading{Known: true, Server: now.Add(time.Hour), Ours: now}
		})
	}
	blank := func(name string) ServerFacts {
		return voter(name, func(s *ServerFacts) { s.Facts.Marker.Missing = true })
	}
	// restarted is one whose marker is of the run before.
	restarted := func(name string, ago time.Duration) ServerFacts {
		s := marked(name, 0)
		s.Facts.Marker.Run, s.Facts.RunID, s.Facts.At, s.Facts.Uptime = "before", "now", now, evidence.Known(ago)
		return s
	}
	withLock := func(name string, left time.Duration) ServerFacts {
		s := marked(name, left)
		s.Facts.Marker.Witnessed = true
		return s
	}
	justMarked := marked("n2", 0)
	justMarked.Facts.Marker.Appeared = now
	blankAt := func(name string, after time.Duration) ServerFacts {
		s := blank(name)
		s.Facts.At = now.Add(after)
		return s
	}
	down := ServerFacts{Name: "n1", Down: true}
	for _, c := range []struct {
		what    string
		servers []ServerFacts
		want    string // id, severity and nodes of each
		says    string
	}{
		{"all vote", []ServerFacts{marked("n1", 0), marked("n2", 0), marked("n3", 0)}, "", ""},
		{"a new deployment", []ServerFacts{blank("n1"), blank("n2"), blank("n3")}, "", ""},
		{"read before the first use", []ServerFacts{down, justMarked, blankAt("n3", -time.Second)}, "", ""},
		{"read after the first use", []ServerFacts{down, justMarked, blankAt("n3", time.Second)}, "forgot/high/n3", "dlock clients cannot acquire locks"},
		{"read before another node's data loss ended", []ServerFacts{marked("n1", 0), justMarked, blankAt("n3", -time.Second)},
			"forgot/medium/n3", "n3 is quarantined"},
		{"one of five", []ServerFacts{marked("n1", 9*time.Second), marked("n2", 0), marked("n3", 0), marked("n4", 0), marked("n5", 0)},
			"quarantine/low/n1", "n1 is quarantined (restarted or found empty) until 21:00:09 (9s left)"},
		{"one of three", []ServerFacts{marked("n1", 9*time.Second), marked("n2", 0), marked("n3", 0)}, "quarantine/medium/n1", "the minimum for quorum"},
		{"two of three", []ServerFacts{marked("n1", 9*time.Second), marked("n2", time.Hour), marked("n3", 0)}, "quarantine/high/n1+n2",
			"dlock clients may be unable to acquire locks until 21:00:09 (9s left): 1 of 3 nodes can vote, and the quorum is 2."},
		{"for a day", []ServerFacts{marked("n1", 24*time.Hour), marked("n2", 24*time.Hour), marked("n3", 0)},
			"quarantine/high/n1+n2", "n1 and n2 are quarantined (restarted or found empty) until May 5 21:00 (24h left)"},
		{"one, and one is down", []ServerFacts{down, marked("n2", time.Minute), marked("n3", 0)}, "quarantine/high/n2",
			"until enough other nodes are up. dlock clients cannot acquire locks: 1 of 3"},
		{"one that was restarted long ago, and one is down", []ServerFacts{down, restarted("n2", time.Hour), marked("n3", 0)},
			"quarantine/high/n2", "until enough other nodes are up"},
		{"one of five, and one is down", []ServerFacts{down, restarted("n2", time.Hour), marked("n3", 0), marked("n4", 0), marked("n5", 0)},
			"quarantine/medium/n2", "until a dlock client admits it"},
		{"one, and one cannot be read", []ServerFacts{{Name: "n1"}, marked("n2", time.Minute), marked("n3", 0)},
			"quarantine/medium/n2", "dlock cannot read all the other nodes"},
		{"one, and two are down", []ServerFacts{down, {Name: "n2", Down: true}, marked("n3", time.Minute)},
			"quarantine/high/n3", "dlock clients cannot acquire locks: 0 of 3 nodes can vote"},
		{"two that were restarted lately", []ServerFacts{restarted("n1", 3*time.Second), restarted("n2", 4*time.Second), marked("n3", 0)},
			"quarantine/medium/n1+n2", "n1 and n2 are quarantined (restarted or found empty) until a dlock client admits them"},
		{"two that were restarted long ago", []ServerFacts{restarted("n1", time.Hour), restarted("n2", time.Hour), marked("n3", 0)},
			"quarantine/medium/n1+n2", "may have to wait about 13 s"},
		{"one whose time is over", []ServerFacts{marked("n1", -time.Minute), marked("n2", 0), marked("n3", 0)},
			"quarantine/medium/n1", "until a dlock client admits it"},
		{"witnessed, and one is down", []ServerFacts{down, withLock("n2", 9*time.Second), marked("n3", 0)}, "quarantine/high/n2", "locks until 21:00:09"},
		{"witnessed, and its time is over", []ServerFacts{down, withLock("n2", -time.Minute), marked("n3", 0)}, "", ""},
		{"without a marker", []ServerFacts{marked("n1", 0), marked("n2", 0), blank("n3")}, "forgot/medium/n3",
			"n3 is quarantined (data loss or first start) until a dlock client admits it"},
	} {
		t.Run(c.what, func(t *testing.T) {
			var got []NodeFinding
			d := DeploymentFacts{Topology: evidence.Redlock, Quorum: lockcore.Quorum(len(c.servers)), Servers: c.servers}
			d.quarantine(func(id string, severity Severity, nodes []string, text, advice string) *Finding {
				got = append(got, NodeFinding{Finding{ID: id, Severity: severity, Text: text, Advice: advice}, nodes})
				return &got[len(got)-1].Finding
			}, now)
			if gotIDs := strings.Join(ids(got), " "); gotIDs != c.want {
				t.Fatalf("got %s, want %s", gotIDs, c.want)
			}
			if len(got) > 0 && !strings.Contains(got[0].Text, c.says) {
				t.Errorf("%q does not say %q", got[0].Text, c.says)
			}
			if len(got) > 0 && strings.Contains(got[0].Advice, "doctor --probe") != d.admits() {
				t.Errorf("the advice %q must name doctor --probe exactly if that can end the quarantine", got[0].Advice)
			}
			if len(got) > 0 && !strings.Contains(got[0].Text, "ignore the quarantine") {
				t.Errorf("%q does not mention other clients", got[0].Text)
			}
		})
	}
}

func TestALostQuorumIsAFinding(t *testing.T) {
	down := func(name string) ServerFacts { return ServerFacts{Name: name, Down: true} }
	for _, c := range []struct {
		what     string
		topology evidence.Topology
		servers  []ServerFacts
		want     string
	}{
		{"all answer", evidence.Redlock, []ServerFacts{voter("n1"), voter("n2"), voter("n3")}, ""},
		{"one of three", evidence.Redlock, []ServerFacts{voter("n1"), voter("n2"), down("n3")}, ""},
		{"two of three", evidence.Redlock, []ServerFacts{voter("n1"), down("n2"), down("n3")}, "no-quorum/high/n2+n3"},
		{"a cluster", evidence.Cluster, []ServerFacts{voter("n1"), down("n2"), down("n3")}, ""},
	} {
		var got []NodeFinding
		d := DeploymentFacts{Topology: c.topology, Quorum: lockcore.Quorum(len(c.servers)), Servers: c.servers}
		d.noQuorum(func(id string, severity Severity, nodes []string, text, advice string) *Finding {
			got = append(got, NodeFinding{Finding{ID: id, Severity: severity, Text: text, Advice: advice}, nodes})
			return &got[len(got)-1].Finding
		})
		if gotIDs := strings.Join(ids(got), " "); gotIDs != c.want {
			t.Errorf("%s: got %s, want %s", c.what, gotIDs, c.want)
		}
	}
}

func TestSlotList(t *testing.T) {
	var every2 []int
	for i := range 20 {
		every2 = append(every2, 2*i)
	}
	for _, c := range []struct {
		slots []int
		want  string
	}{
		{[]int{3}, "3"}, {[]int{3, 4}, "3-4"}, {[]int{1, 3, 4, 5, 9}, "1, 3-5 and 9"}, {every2, "0, 2, 4, 6, 8, 10, 12, 14 and 12 more"},
	} {
		if got := slotList(c.slots); got != c.want {
			t.Errorf("%v: %q, want %q", c.slots, got, c.want)
		}
	}
}
