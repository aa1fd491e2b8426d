package who

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/trace"
)

// sceneClient tries a lock once a second. attempt has a letter for each node: g is granted and released, r is refused,
// and h is not released. With - it has no connection, with i an idle one, and with c one that only another service uses.
type sceneClient struct {
	key, host, attempt string
	// reconnects says that no connection lasts, and until is the second of its last attempt if that is not 0.
	reconnects bool
	until      int
	// It sends nothing from the second restsFrom until before restsUntil.
	restsFrom, restsUntil int
	// aliases has its address on some nodes.
	aliases map[int]string
}

func (c sceneClient) addr(voter int) string {
	if c.aliases[voter] != "" {
		return c.aliases[voter] + ":5000"
	}
	return c.host + ":5000"
}

func (c sceneClient) rests(second int) bool { return c.restsFrom <= second && second < c.restsUntil }

func clientAt(host int, attempt string) sceneClient {
	return sceneClient{key: "lock:a", host: fmt.Sprint("10.0.0.", host), attempt: attempt}
}

func atSecond(n int) time.Time { return epoch.Add(time.Duration(n) * time.Second) }

// playScene samples the node with each digit of turns for one second, and takes a census after each.
func playScene(turns string, clients ...sceneClient) *tokenLog {
	log := &tokenLog{isLock: dialect.SaysLock, stored: make(map[keyToken]*storedToken)}
	for i := range len(clients[0].attempt) {
		log.nodes = append(log.nodes, &nodeTokens{name: fmt.Sprint("n", i+1)})
	}
	for n, digit := range turns {
		voter := int(digit - '1')
		var uses []trace.TokenUse
		for i, c := range clients {
			use := trace.TokenUse{Key: c.key, Token: uint64(100*n + i), Addr: c.addr(voter), At: atSecond(n).Add(time.Second / 2)}
			use.Host = Client{Addr: use.Addr}.Host()
			if !strings.ContainsRune("grh", rune(c.attempt[voter])) || c.until > 0 && n > c.until || c.rests(n) {
				continue
			}
			uses = append(uses, use)
			if c.attempt[voter] == 'g' {
				use.Releases = true
				uses = append(uses, use)
			}
		}
		log.addUses(voter, period{atSecond(n), atSecond(n + 1)}, uses)
		log.addCensus(atSecond(n+1), listingsOf(clients, atSecond(n+1)))
	}
	return log
}

func listingsOf(clients []sceneClient, now time.Time) (listings []*listing) {
	for voter := range len(clients[0].attempt) {
		var list strings.Builder
		for _, c := range clients {
			idle := 0
			if c.attempt[voter] == 'i' {
				idle = 30
			}
			if second := int(now.Sub(epoch).Seconds()) - 1; c.rests(second) {
				idle = second - c.restsFrom + 1
			}
			if c.attempt[voter] != '-' && !c.reconnects {
				fmt.Fprintf(&list, "addr=%s age=100 idle=%d cmd=set user=app\n", c.addr(voter), idle)
			}
		}
		listings = append(listings, parseListing(list.String(), now))
	}
	return listings
}

func skipsOf(log *tokenLog) string {
	var all []string
	for _, skip := range log.compare(0).reach().Skips {
		all = append(all, strings.ReplaceAll(fmt.Sprint(skip.Hosts, skip.Reached, skip.Missed, skip.OtherHosts), "10.0.0.", "h"))
	}
	return strings.Join(all, "; ")
}

func TestTheNodesThatClientsMiss(t *testing.T) {
	const stays, tours = "11111", "1112223331"
	with := func(c sceneClient, change func(*sceneClient)) sceneClient {
		change(&c)
		return c
	}
	reconnecting := func(c *sceneClient) { c.reconnects = true }
	resting := func(c *sceneClient) { c.restsFrom, c.restsUntil = 3, 9 }
	behindNAT := func(c *sceneClient) { c.aliases = map[int]string{1: "10.9.9.2", 2: "10.9.9.3"} }
	localTo := func(voter int) func(*sceneClient) {
		return func(c *sceneClient) { c.aliases = map[int]string{voter: "127.0.0.1"} }
	}
	onKey := func(key string) func(*sceneClient) { return func(c *sceneClient) { c.key = key } }
	type clients = []sceneClient
	for name, c := range map[string]struct {
		turns   string
		clients clients
		want    string
	}{
		"one node":          {stays, clients{clientAt(1, "g--")}, "[h1] [n1] [n2 n3] []"},
		"stale connections": {stays, clients{clientAt(1, "gii")}, "[h1] [n1] [n2 n3] []"},
		"a quorum":          {stays, clients{clientAt(1, "g-g")}, "[h1] [n1 n3] [n2] []"},
		"two of five":       {stays, clients{clientAt(1, "g--g-")}, "[h1] [n1 n4] [n2 n3 n5] []"},
		"an old list":       {tours, clients{clientAt(1, "--g"), clientAt(2, "ggg")}, "[h1] [n3] [n1 n2] [h2]"},
		"different nodes": {
			tours, clients{clientAt(1, "gg-"), clientAt(2, "-gg")}, "[h1] [n1 n2] [n3] [h2]; [h2] [n2 n3] [n1] [h1]",
		},
		"different nodes for different keys of a group": {
			tours, clients{with(clientAt(1, "gg-"), onKey("lock:order:1")), with(clientAt(2, "-gg"), onKey("lock:order:2"))},
			"[h1] [n1 n2] [n3] []; [h2] [n2 n3] [n1] []",
		},
		"another service on its host": {tours, clients{clientAt(1, "gcc")}, "[h1] [n1] [n2 n3] []"},
		"short connections":           {tours, clients{with(clientAt(1, "g--"), reconnecting)}, "[h1] [n1] [n2 n3] []"},

		"all nodes":                     {tours, clients{clientAt(1, "ggg")}, ""},
		"one attempt":                   {"1", clients{clientAt(1, "g--")}, ""},
		"stops at a refusal":            {tours, clients{clientAt(1, "r--")}, ""},
		"on its way":                    {tours, clients{clientAt(1, "h--")}, ""},
		"stops at the first quorum":     {stays, clients{clientAt(1, "ggi")}, ""},
		"stops at another quorum":       {stays, clients{clientAt(1, "gig")}, ""},
		"short connections, no turns":   {stays, clients{with(clientAt(1, "ggg"), reconnecting)}, ""},
		"one silent node":               {tours, clients{clientAt(1, "gcg")}, ""},
		"has finished before the turns": {tours, clients{with(clientAt(1, "ggg"), func(c *sceneClient) { c.until = 2 })}, ""},
		"rests during the turns":        {tours, clients{with(clientAt(1, "ggg"), resting)}, ""},
		"behind NAT":                    {tours, clients{with(clientAt(1, "ggg"), behindNAT)}, ""},
		"one on the host of each node": {
			tours, clients{with(clientAt(1, "ggg"), localTo(0)), with(clientAt(2, "ggg"), localTo(1)), with(clientAt(3, "ggg"), localTo(2))}, "",
		},
		"data": {tours, clients{with(clientAt(1, "g--"), onKey("request:1"))}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			if got := skipsOf(playScene(c.turns, c.clients...)); got != c.want {
				t.Errorf("%q, want %q", got, c.want)
			}
		})
	}
}

func TestARefusedClientIsConfinedOnlyIfItTriesNoOtherNode(t *testing.T) {
	for _, c := range []struct {
		turns, attempt string
		want           int
	}{
		{"111", "r--", 1},
		{"111", "rii", 1},
		{"1112223331", "rcc", 1},
		{"111", "rr---", 2},
		{"1", "r--", 0},
		{"111", "rgg", 0},
		{"1112223331", "rgg", 0},
		{"111", "rg-", 0},
	} {
		got := playScene(c.turns, clientAt(1, c.attempt)).compare(0).reach().Confined["lock:a"]
		if got != c.want {
			t.Errorf("%+v: %d", c, got)
		}
	}
}

func TestEachExactQuorumMayBeWhereAClientStops(t *testing.T) {
	for attempt, want := range map[string]bool{"gg-": true, "g-g": true, "g--gg": true, "g--": false, "gggg-": false} {
		skips := playScene("111", clientAt(1, attempt)).compare(0).reach().Skips
		if len(skips) != 1 || skips[0].MayStopAtQuorum != want {
			t.Errorf("%s: %+v", attempt, skips)
		}
	}
}

func TestAPolledTokenProvesItsNodes(t *testing.T) {
	log := playScene("111", clientAt(1, "g--"))
	log.markStored(keyToken{"lock:a", 100}, 1, only(2), atSecond(1))
	c := log.compare(0)
	if skipsOf(log) != "[h1] [n1 n2] [n3] []" || !c.reach().OnQuorum["lock:a"] || c.unproven(nil) != 0 {
		t.Errorf("%+v", c.reach())
	}
}

func TestALongHoldWithoutANodeRulesOutAnotherAddress(t *testing.T) {
	for lasted, want := range map[int]string{0: "", 1: "[h1] [n1] [n2 n3] []"} {
		log := playScene("111", clientAt(1, "g--"), clientAt(2, "-cc"))
		for _, at := range []int{1, 1 + lasted} {
			log.markStored(keyToken{"lock:a", 100}, 0, only(1)|only(2), atSecond(at))
		}
		if got := skipsOf(log); got != want {
			t.Errorf("%d s: %q, want %q", lasted, got, want)
		}
	}
}

func TestAClientMayStopAtALaterRefusal(t *testing.T) {
	log := playScene("111", clientAt(1, "griii"))
	for _, at := range []int{0, 3} {
		log.markStored(keyToken{"lock:a", 7}, 1, 0, atSecond(at))
	}
	if got := skipsOf(log); got != "" {
		t.Error(got)
	}
}

func TestOnlyOpenQuestionsNeedAnotherNode(t *testing.T) {
	for _, c := range []struct {
		turns, attempt string
		want           nodeSet
	}{
		{"111", "ggg", only(1) | only(2)},
		{"1112", "ggg", 0},
		{"111", "g--", 0},
		{"111222", "gcccc", only(1) | only(2) | only(3) | only(4)},
		{"111222333444", "gcccc", 0},
	} {
		if got := playScene(c.turns, clientAt(1, c.attempt)).compare(0).unproven([]string{"lock:a"}); got != c.want {
			t.Errorf("%+v: %b", c, got)
		}
	}
}

func TestTheNodesWithoutATokenAreListedUnlessTheyAreDown(t *testing.T) {
	got := playScene("111222", clientAt(1, "ggccc")).compare(only(4)).reach().Unseen["lock:a"]
	if fmt.Sprint(got) != "[n3 n4]" {
		t.Error(got)
	}
}

func TestAConnectionThatCannotLockIsNotListed(t *testing.T) {
	for line, want := range map[string]bool{
		"cmd=set user=app":      true,
		"cmd=auth user=app":     true,
		"cmd=wait flags=b":      true,
		"cmd=auth user=default": false,
		"cmd=wait flags=OPb":    false,
		"cmd=replconf flags=S":  false,
		"cmd=pttl name=dlock":   false,
	} {
		_, got := parseListing("addr=10.0.0.1:1 "+line, epoch).active[peer{host: "10.0.0.1"}]
		if got != want {
			t.Errorf("%s: %t", line, got)
		}
	}
}

func TestANodeWithoutAListOrATurnIsUnchecked(t *testing.T) {
	log := playScene("111", clientAt(1, "ggg"))
	log.nodes[2].active = nil
	isUnchecked := func(n SampledNode) bool { return n.Unchecked }
	if nodes := log.compare(0).reach().Nodes; slices.IndexFunc(nodes, isUnchecked) != 2 {
		t.Errorf("%+v", nodes)
	}
}

func TestAcquisitionsStayCountedWhenTheirHostLosesItsQuorum(t *testing.T) {
	var f followed
	for _, step := range []struct {
		attempt          string
		replayed, wanted int
	}{{"ggg", 10, 10}, {"g--", 14, 10}, {"g--", 17, 10}, {"ggg", 20, 13}} {
		l := Lock{Key: "lock:a", Acquisitions: step.replayed, Acquirers: []Acquirer{{"10.0.0.1", step.replayed}}}
		f.discountAttempts(&l, playScene("1112", clientAt(1, step.attempt)).compare(0))
		if l.Acquisitions != step.wanted || l.FailedAttempts != step.replayed-step.wanted {
			t.Errorf("%+v: %d acquisitions, %d failed", step, l.Acquisitions, l.FailedAttempts)
		}
	}
}
