package lockcore_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab/labtest"
	"dlock/lockcore"
)

const outOfMemory = "OOM command not allowed when used memory > 'maxmemory'"

var tenMinutes = lockcore.WithTTL(10 * time.Minute)

// newClient starts a process and returns all of it.
func (s *scene) newClient() *client {
	s.process()
	return s.clients[len(s.clients)-1]
}

// acquireWithout acquires "job", unrenewed, while one node rejects all requests.
func (s *scene) acquireWithout(missing int, opts ...lockcore.Option) *lockcore.Lock {
	s.nodes[missing].refuse(outOfMemory)
	defer s.nodes[missing].refuse("")
	return s.acquire("job", append(opts, unrenewed)...)
}

// lateVote has node 0 lose its vote for the first lock with a longer TTL, while the request
// to node 1 takes 900 ms. It reports whether two clients then hold the lock.
func (s *scene) lateVote(ttl time.Duration) bool {
	holder, other := s.newClient(), s.newClient()
	holder.take("warm", 0).release()
	time.Sleep(10 * time.Millisecond)
	holder.links[1].frozen.close()
	holder.links[2].frozen.close()
	defer holder.links[0].frozen.open()
	defer holder.links[2].frozen.open()
	won := make(chan *lockcore.Lock, 1)
	go func() {
		k, _ := holder.locker.TryAcquire(background, "job", lockcore.WithTTL(ttl), lockcore.WithNodeTimeout(950*time.Millisecond), unrenewed)
		won <- k
	}()
	s.loseVote(holder, other, 900*time.Millisecond)
	first := <-won
	return s.grantedTo(s.process(), "job", lockcore.WithoutWait()) && first != nil && first.Valid()
}

// A safeguard's scene reports whether a guarantee was broken.
var safeguards = map[string]struct {
	ttl, brief time.Duration
	single     bool // it has one node instead of three
	play       func(s *scene) (broken bool)
}{
	"no suspension":   {single: true, play: restartFromASnapshot},
	"no watch":        {single: true, play: emptyRestart},
	"no grace":        {single: true, play: emptyRestart},
	"blind marking":   {single: true, play: emptyRestart},
	"emptied is new":  {single: true, play: emptyRestart},
	"promoted is new": {single: true, play: promotedWithoutMarker},
	"promoted credit": {single: true, play: lossyFailover},
	"any failover":    {single: true, play: lossyFailover},
	"known credit":    {single: true, play: olderServerTakesOver},
	"marker TTL":      {single: true, play: snapshotPredatesTheTTL},

	"abandoned handshake":   {single: true, play: slowHandshakesStopAHolder},
	"abandoned login":       {single: true, play: slowLoginsStopAHolderOrAReader},
	"unread login":          {single: true, play: lateReplyReachesTheNextRequest},
	"patient holder":        {single: true, play: silentProxyLetsANewClientIn},
	"busy after a restart":  {single: true, play: earlierLoadLetsANewClientIn},
	"handshake per request": {single: true, play: eachRequestBeginsAHandshake},
	"busy is silent":        {single: true, play: busyServerGetsAHandshakeEachSecond},
	"no probe":              {single: true, play: lostLoginLetsANewClientIn},
	"nameless probe":        {single: true, play: routedProbeLetsANewClientIn},
	"late probe":            {single: true, play: unansweredProbesAddAHandshake},
	"hasty probe":           {single: true, play: probesRefillTheQueue},
	"single probe":          {single: true, play: oneLuckyProbeAddsAHandshake},
	"trusted probe":         {single: true, play: luckyProbesAddAHandshakeEachSecond},
	"name before check-in":  {single: true, play: longLoginLetsANewClientIn},
	"unshared handshake":    {single: true, play: eachWatchBeginsAHandshake},
	"endless hurry":         {single: true, play: endedLockKeepsTheHurry},

	"refusal is silent":         {single: true, play: startingServerGetsAHandshakeEachSecond},
	"old connection":            {single: true, play: oldConnectionEndsTheWait},
	"restart after a refusal":   {single: true, play: earlierRefusalHidesARestart},
	"distant refusal":           {single: true, play: probeDelaysADistantHolder},
	"slow probe ignored":        {single: true, play: slowServerHidesALostHandshake},
	"queue end ignored":         {single: true, play: lateProbesRefillTheQueue},
	"lost before refusal":       {single: true, play: holderAwaitsTheEarlierServer},
	"check-in behind PING":      {single: true, play: longLoginLetsANewClientIn},
	"impatient reply":           {single: true, play: lateReplyCostsTheWatch},
	"impatient login":           {single: true, play: lateLoginCostsTheWatch},
	"unprobed watch":            {single: true, play: patientWatchMissesARestart},
	"foreground login":          {single: true, play: distantPoolReconnectsLate},
	"no stand-in":               {single: true, play: holderNeedsASecondHandshake},
	"pool first":                {single: true, play: poolDialsBesideTheWatch},
	"impatient pool":            {single: true, play: holderNeedsASecondHandshake},
	"endless stand-in":          {single: true, play: poolNeverReturns},
	"stand-in alone":            {single: true, play: standInLocksOthersOut},
	"retired stand-in":          {single: true, play: standInOutlastsADemotion},
	"shared stand-in":           {single: true, play: standInDelaysAnotherLocker},
	"serial cleanup":            {single: true, play: droppedPoolStopsAHolder},
	"subscription first":        {single: true, play: subscriptionTakesTheOnlyConnection},
	"parallel pipelines":        {single: true, play: waitingRequestsEachConnect},
	"waiting beside a stand-in": {single: true, play: renewalIgnoresANewStandIn},
	"retired spare":             {single: true, play: spareOutlastsADemotion},
	"closed spare":              {single: true, play: closedSpareIsHandedOut},
	"former user":               {single: true, play: formerUserReachesASpare},
	"no pause":                  {single: true, play: eachTimeoutCostsAHandshake},
	"no replacement":            {single: true, play: wastedConnectionLeavesNoSpare},

	"brief patience":    {single: true, play: secondQueueCostsAHandshake},
	"outwaited lease":   {single: true, play: ignoredProbesStopAHolder},
	"slow first probe":  {single: true, play: slowSuccessorHidesALostWatch},
	"unreplaced watch":  {single: true, play: watchEndsBeforeItsReplacement},
	"impatient script":  {single: true, play: lateScriptCostsItsConnection},
	"late script":       {single: true, play: timedOutRequestIsSentLater},
	"blocked pool":      {single: true, play: lostScriptBlocksThePool},
	"outwaited renewal": {single: true, play: slowProbesStopAHolder},
	"taken replacement": {single: true, play: poolTakesTheWatchsReplacement},
	"unasked sentinels": {single: true, play: watchAwaitsTheFormerPrimary},
	"late first probe":  {single: true, play: verySlowServerHidesALostScript},
	"lost spare":        {single: true, play: deadSpareReplacesTheWatch},
	"unaware watch":     {single: true, play: subscriptionLeavesADeathToTheWatch},
	"lone watch":        {single: true, play: loneWatchNoticesADeathLate},
	"rare pings":        {single: true, play: busyWatchNoticesADeathLate},
	"former primary":    {single: true, play: watchAwaitsTheFormerPrimary},

	"unsubscribed sharer":        {single: true, play: sharedLockLacksItsSubscription},
	"eager subscription":         {single: true, play: holderSubscribesAgain},
	"unsubscribed waiter":        {single: true, play: waiterLacksItsSubscription},
	"unwatched and unsubscribed": {single: true, play: emptyRestartWithoutAWatch},

	"deferred waiter":       {single: true, play: waitersStarveAfterAStall},
	"subscription for none": {single: true, play: holderSubscribesBesideItsStandIn},
	"dead pool":             {single: true, play: deadPoolStopsAHolder},
	"dead Redlock pools":    {play: deadPoolStopsAHolder},
	"untested pool":         {single: true, play: stallCostsThePool},
	"busy pool":             {single: true, play: busyServerCostsThePool},
	"lone connection":       {single: true, play: poolCheckDialsForASmallPool},
	"dialing pool":          {single: true, play: poolCheckWastesAHandshake},

	"silent watch":                 {single: true, play: emptyRestart},
	"emptied at review only":       {single: true, play: emptiedServerAwaitsAReview},
	"old is new":                   {single: true, play: emptyRestartLongAgo},
	"hidden credit":                {single: true, play: hiddenFailover},
	"full credit":                  {single: true, play: longLoadEndsTheQuarantine},
	"limited marker":               {single: true, play: secondLongLoadEndsTheQuarantine},
	"future start":                 {single: true, play: correctedClockProlongs},
	"blind watch":                  {single: true, play: hiddenRestartIsMissed},
	"kept keys":                    {single: true, play: endedLockStaysTracked},
	"any offset":                   {single: true, play: divergedPrimaryProves},
	"check-in fails renewals":      {single: true, play: refusedCheckInStopsAHolder},
	"unchecked loss":               {single: true, play: lateCheckInStopsAHolder},
	"unchecked grants":             {single: true, play: refusedCheckInGrants},
	"unchecked handover":           {single: true, play: refusedCheckInHandsOver},
	"needless renewals":            {single: true, play: brokenConnectionRenews},
	"unpaced renewals":             {single: true, play: allAreRenewedAtOnce},
	"no giving way":                {single: true, play: crowdedServerKeepsAllConnections},
	"one dial at a time":           {single: true, play: droppedDialLetsANewClientIn},
	"idle redials":                 {single: true, play: idleLockerRedials},
	"no restore":                   {single: true, play: holderIsStopped},
	"release without restore":      {single: true, play: releaseReportsALoss},
	"restore by token":             {single: true, play: releasedTokenReturns},
	"restore after expiry":         {single: true, play: expiredLeaseReturns},
	"restore outside quarantine":   {single: true, play: deletionIsHidden},
	"restore twice":                {single: true, play: deletionInQuarantineIsUndone},
	"forgetful holder":             {single: true, play: deletionByPatternIsUndone},
	"last holder wins":             {single: true, play: bothHoldersReturn},
	"restore over a newer counter": {single: true, play: forceReleaseIsUndone},
	"restore over a later grant":   {single: true, play: durableHolderIsReplaced},
	"restore over a foreign value": {single: true, play: foreignValueIsReplaced},
	"stale confirmation":           {single: true, play: snapshotStopsItsSuccessor},
	"unrecorded restore":           {single: true, play: leaseIsUnrecorded},
	"restore without replicas":     {single: true, play: replacedPrimaryTakesTheEntry},
	"unread replicas":              {single: true, play: entryReturnsWithoutAReplica},
	"restore without INFO":         {single: true, play: entryReturnsWithoutInfo},
	"check-in without run":         {single: true, play: checkInWithoutRunGrants},
	"refused watch":                {single: true, play: refusedWatchMissesARestart},
	"young primary":                {single: true, play: restartedPrimaryGrants},
	"unchecked uptime":             {single: true, play: restartedPrimaryGrants},

	"near check-in":  {single: true, play: emptyRestartOvertakesADistantHolder},
	"rounded uptime": {single: true, play: emptyRestartOvertakesADistantHolder},
	"near return":    {single: true, play: longLoadStopsADistantHolder},

	"detach during a renewal":  {single: true, play: lateRenewalShortensTheReceiversLease},
	"detach drops its handler": {single: true, play: lateHandoverFreesADetachedLock},
	"detach drops any handler": {single: true, play: lateHandoverFreesAReattachedLock},
	"late health":              {play: lateTimeoutFailsAHealthyNode},

	"unchecked reload":     {play: proxyHidesARestart},
	"any prefix":           {play: anyPrefix},
	"any run":              {play: anyRun},
	"witnesses again":      {play: witnessesAgain},
	"no admission":         {play: quietRenewals},
	"still witnessed":      {play: stillWitnessed},
	"no release record":    {play: noReleaseRecord},
	"early release record": {play: earlyReleaseRecord},
	"release keeps doubt":  {play: releaseKeepsDoubt},
	"slow release":         {ttl: time.Second, brief: 1200 * time.Millisecond, play: slowRelease},
	"silent waiter":        {play: silentWaiter},
	"silence stays":        {play: staysFirstWithoutReplies},
	"early resume":         {play: staysFirstWithoutReplies},
	"unclaimed counts":     {play: unclaimedCounts},
	"retired while queued": {play: retiredWhileQueued},
	"no eviction record":   {play: noEvictionRecord},
	"undone counts":        {play: undoneCounts},
	"any counter":          {play: anyCounter},
	"no margin":            {play: noMargin},
	"no floor":             {play: noFloor},
	"doubt fails":          {play: doubtFails},
	"longer doubt":         {play: longerDoubt},
	"placeholder denies":   {play: placeholderDenies},
	"any reclaim":          {play: anyReclaim},
	"old cursor":           {play: oldCursor},
	"uptime credit":        {play: uptimeCredit},
	"always new":           {play: alwaysNew},
	"quiet renewals":       {play: quietRenewals},
	"late discard":         {play: lateDiscard},
	"any claimant":         {ttl: time.Second, brief: 2 * time.Second, play: anyClaimant},
	"one try":              {play: oneTry},
	// A client reaches the restarted node and the node that missed the grant.
	"few witnesses": {play: func(s *scene) bool {
		s.acquireWithout(2, tenMinutes)
		s.forget(0)
		c := s.newClient()
		c.links[1].frozen.close()
		_ = c.locker.Do(background, "other", noWork, lockcore.WithWait(8*time.Second))
		c.links[1].frozen.open()
		return s.granted("job", 15*time.Second)
	}},
	"early admission": {ttl: 200 * time.Millisecond, play: func(s *scene) bool { return s.lateVote(10 * time.Second) }},
	"slow rounds count": {ttl: 200 * time.Millisecond, brief: 1200 * time.Millisecond, play: func(s *scene) bool {
		return s.lateVote(1200 * time.Millisecond)
	}},
	"trusted loss": {play: func(s *scene) bool {
		old := s.nodes[0].save()
		s.acquireWithout(2)
		s.nodes[0].restart(old)
		return s.granted("job", 0)
	}},
	// The program has used its connections before it calls New.
	"no check-in": {play: func(s *scene) bool {
		old := s.nodes[0].save()
		s.acquireWithout(2, lockcore.WithoutWait()) // a subscription would reconnect, and check in
		s.nodes[0].restartWithScripts(old)
		c := s.newClient()
		c.stop()
		c.nodes = nil
		for i, l := range c.links {
			c.open(fmt.Sprintf("redis://127.0.0.1:%d", i+1), func(string) *link { return l })
			s.is("the PING", c.nodes[i].Client().Ping(background).Err(), nil)
			_, _ = c.nodes[i].Client().Pipelined(background, func(p redis.Pipeliner) error { return p.Ping(background).Err() }) // a pool of its own
		}
		var err error
		c.locker, err = lockcore.New(c.nodes, s.plan.mutation)
		s.is("the Locker", err, nil)
		return s.grantedTo(c.locker, "job", lockcore.WithWait(0))
	}},
	// An entry that was put back without a fencing token is the last one of its lease.
	"quarantine denies": {play: func(s *scene) bool {
		k := s.acquireWithout(0)
		for _, ttl := range []time.Duration{s.plan.ttl, 10 * time.Minute} {
			s.nodes[2].refuse(map[bool]string{true: outOfMemory}[ttl > s.plan.ttl])
			_, err := s.process().Attach(background, "job", k.Token(), 0, lockcore.WithTTL(ttl), unrenewed)
			s.is("the renewal", err, nil)
			time.Sleep(10 * time.Millisecond)
		}
		s.nodes[2].refuse("")
		time.Sleep(s.plan.ttl)
		s.forget(1)
		return s.granted("job", 15*time.Second)
	}},
	// An attempt has left its entry on the node that replies first, and is released later.
	"either token": {play: func(s *scene) bool {
		k, attempt := s.acquireWithout(2, tenMinutes), lockcore.Token{Ticket: 1, Owner: "a:1"}
		s.is("the attempt", s.nodes[2].redis.Set(k.Key(), attempt.String()), nil)
		s.nodes[2].redis.SetTTL(k.Key(), 10*time.Minute)
		s.forget(0)
		c := s.newClient()
		c.links[1].latency *= 5
		s.is("another lock", c.locker.Do(background, "other", noWork), nil)
		time.Sleep(4 * time.Second)
		_ = c.locker.ReleaseToken(background, "job", attempt) // it may have no quorum
		return s.granted("job", 15*time.Second)
	}},
	// The lease is put back on node 2 after that was read, and expires on node 1 before that is read.
	"one read": {play: func(s *scene) bool {
		k := s.acquireWithout(2, tenMinutes)
		s.nodes[0].restart(s.nodes[0].save())
		c := s.newClient()
		reading := make(chan struct{})
		once := sync.OnceFunc(func() { close(reading) })
		c.links[1].heldUp.close()
		c.links[1].holdsUp = func(request []byte) bool {
			read := bytes.Contains(request, []byte("lock:fence:{lock:job}"))
			if read {
				once()
			}
			return read
		}
		s.is("another lock", c.locker.Do(background, "other", noWork), nil)
		<-reading
		time.Sleep(50 * time.Millisecond)
		s.is("the put-back", s.nodes[2].redis.Set(k.Key(), k.Token().String()), nil)
		s.nodes[2].redis.SetTTL(k.Key(), 10*time.Minute)
		s.nodes[1].redis.Del(k.Key())
		c.links[1].heldUp.open()
		return s.granted("job", 15*time.Second)
	}},
	// A waiter has the vote of a node whose counter is far ahead. The node restarts empty, and
	// then rejects the waiter with a smaller counter.
	"counter after loss": {play: func(s *scene) bool {
		holder, waiter := s.newClient(), s.newClient()
		holder.skew = 30 * time.Second
		waiter.take("warm", 0).release()
		holder.links[0].frozen.close()
		first, err := holder.locker.Acquire(background, "job")
		s.is("the holder", err, nil)
		s.is("the counter", s.nodes[0].redis.Set("lock:fence:{lock:job}", fmt.Sprint(first.Fence()+1e6, " 0")), nil)
		waiter.links[1].frozen.close()
		won := make(chan error, 1)
		go func() { won <- waiter.locker.Do(background, "job", noWork, lockcore.WithWait(15*time.Second)) }()
		time.Sleep(500 * time.Millisecond)
		waiter.links[0].frozen.close()
		s.forget(0)
		holder.links[0].frozen.open()
		time.Sleep(7 * time.Second) // node 0 is admitted and gets the holder's entry
		waiter.links[0].frozen.open()
		time.Sleep(600 * time.Millisecond)
		holder.links[2].frozen.close()
		defer holder.links[2].frozen.open()
		defer waiter.links[1].frozen.open()
		return <-won == nil && first.Valid()
	}},
	// The counter has expired.
	"slow clock": {play: func(s *scene) bool {
		first := s.acquire("job", unrenewed)
		s.exit()
		time.Sleep(2 * time.Hour)
		c := s.newClient()
		c.skew = -3 * time.Hour
		second, err := c.locker.TryAcquire(background, "job")
		if err != nil && !strings.Contains(err.Error(), "clock is too far behind") {
			s.t.Errorf("the error does not name the clock: %v", err)
		}
		return err == nil && second.Fence() <= first.Fence()
	}},
	// Attach gets a fencing token with one digit too many.
	"unchecked fence": {play: func(s *scene) bool {
		k := s.acquireWithout(0)
		if _, err := s.process().Attach(background, "job", k.Token(), 10*k.Fence(), unrenewed); err != nil && !strings.Contains(err.Error(), "is at most") {
			s.t.Errorf("the error does not name the fencing token: %v", err)
		}
		time.Sleep(s.plan.ttl + time.Second)
		first := s.acquireWithout(2)
		s.exit()
		time.Sleep(2 * time.Hour)
		return s.acquire("job").Fence() <= first.Fence()
	}},
}

// Each scene breaks a guarantee with its mutation, and only then.
func TestSafeguards(t *testing.T) {
	for _, name := range slices.Sorted(maps.Keys(safeguards)) {
		c := safeguards[name]
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for _, mutation := range lockcore.Variants(t, name) {
				p := restartPlan(3, mutation)
				if c.single {
					p.nodes = 1
				}
				if c.ttl > 0 {
					p.ttl, p.brief = c.ttl, c.brief
				}
				p.play(t, func(s *scene) {
					if broken := c.play(s); broken != (mutation != nil) {
						t.Errorf("mutated: %v, guarantee broken: %v", mutation != nil, broken)
					}
				})
			}
		})
	}
}

func TestTheDefaultWaitOutlastsARollingRestart(t *testing.T) {
	labtest.NotQuick(t)
	t.Parallel()
	for _, c := range []struct{ apart, ttl, outage time.Duration }{
		{2 * time.Second, lockcore.DefaultTTL, 11 * time.Second},
		{5 * time.Second, lockcore.DefaultTTL, 11 * time.Second},
		{5 * time.Second, 30 * time.Second, 14 * time.Second},
	} {
		p := restartPlan(3, nil)
		p.ttl = c.ttl
		p.play(t, func(s *scene) {
			l := s.process()
			restart := func(i int) { s.nodes[i].restart(s.nodes[i].save()) }
			restart(0)
			s.is("with one node in quarantine", l.Do(background, "job", noWork), nil)
			time.Sleep(c.apart)
			restart(1)
			began := time.Now()
			time.AfterFunc(c.apart, func() { restart(2) })
			limited := make(chan error, 1)
			go func() { limited <- l.Do(background, "other", noWork, lockcore.WithWait(4*time.Second)) }()
			s.is("the default wait", l.DoLocks(background, []string{"a", "b"}, func(context.Context, []*lockcore.Lock) error { return nil }), nil)
			s.is("an explicit limit", <-limited, lockcore.ErrNoQuorum)
			if took := time.Since(began); took > c.outage {
				t.Errorf("%+v: no lock for %v", c, took)
			}
		})
	}
}

func TestNewServersThatStartInTurnAreNotQuarantined(t *testing.T) {
	restartPlan(3, nil).bubble(t, func(b *bubble) {
		for i, n := range b.nodes[1:] {
			n.site.crash()
			time.AfterFunc(time.Duration(i+1)*time.Second, n.site.recover)
		}
		s := &scene{bubble: b, t: t}
		if !s.granted("job", 2500*time.Millisecond) {
			t.Error("the first two servers do not vote")
		}
		s.exit()
		time.Sleep(time.Minute)
	})
}

func TestTheLongestPossibleTTLDoesNotMakeAQuarantinePermanent(t *testing.T) {
	labtest.NotQuick(t)
	playRestarts(t, 3, nil, func(s *scene) {
		s.is("the release", s.acquire("once", lockcore.WithTTL(math.MaxInt64)).Release(background), nil)
		time.Sleep(10 * time.Millisecond)
		for _, n := range s.nodes[:2] {
			n.restart(n.save())
		}
		if !s.granted("job", 15*time.Second) {
			t.Error("no lock is granted")
		}
	})
}

// A scan takes 15 s here. Other clients leave the node to the client that began it.
func TestARecoveryMayTakeLong(t *testing.T) {
	labtest.NotQuick(t)
	t.Parallel()
	playRestarts(t, 3, nil, func(s *scene) {
		s.is("the release", s.acquire("nightly", lockcore.WithTTL(12*time.Hour)).Release(background), nil)
		const pages = 17
		s.nodes[2].emptyPages.Store(pages)
		s.nodes[0].restart(nil)
		s.nodes[1].site.crash()
		s.nodes[1].start(nil)
		var clients sync.WaitGroup
		scans := make(chan struct{}, 10*pages)
		for range 2 {
			c := s.newClient()
			c.links[2].holdsUp = func(request []byte) bool {
				if isScan(request) {
					scans <- struct{}{}
					time.Sleep(850 * time.Millisecond)
				}
				return false
			}
			clients.Go(func() { s.is("a lock", c.locker.Do(background, "job", noWork, lockcore.WithWait(time.Minute)), nil) })
		}
		clients.Wait()
		if len(scans) != 2*(pages+1) {
			t.Errorf("%d pages were scanned for two nodes, want %d for each", len(scans), pages+1)
		}
	})
}

// Its denial would make Attach release a lock that the node has merely lost.
func TestANodeWithoutAMarkerDeniesNoToken(t *testing.T) {
	playRestarts(t, 3, nil, func(s *scene) {
		k := s.acquireWithout(2, tenMinutes)
		s.forget(0)
		if err := s.attach(k); !errors.Is(err, lockcore.ErrNoQuorum) || s.carrying(k) != 1 {
			t.Errorf("got %v, and the lock is on %d nodes", err, s.carrying(k))
		}
		time.Sleep(15 * time.Second)
		s.granted("other", time.Second)
		s.is("after the quarantine", s.attach(k), nil)
	})
}
