package lockcore_test

import (
	"context"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
)

// shard is a primary of a cluster and its replica, which change places with each
// fail-over. Every fail-over here is one that loses nothing: the replica has all that
// the primary has written, and a primary that comes back takes no write before it has
// learned that it is none any more.
type shard struct {
	t       *testing.T
	servers [2]*lab.Node
	admin   [2]*redis.Client
	sites   [2]*site
}

// role is what a server takes itself for, master or slave, and how much of the shard's
// writes it has; follows says that it is a replica and is connected to its primary.
func (s *shard) role(i int) (name string, offset int64, follows bool) {
	ctx, cancel := context.WithTimeout(background, time.Second)
	defer cancel()
	reply, err := s.admin[i].Do(ctx, "ROLE").Slice()
	if err != nil {
		return "", 0, false
	}
	name, _ = reply[0].(string)
	switch name {
	case "master":
		offset, _ = reply[1].(int64)
	case "slave":
		offset, _ = reply[4].(int64)
		follows = reply[3] == "connected"
	}
	return name, offset, follows
}

func (s *shard) is(i int, role string) bool {
	name, _, _ := s.role(i)
	return name == role
}

// primary waits until one server follows the other one, and returns which is which.
func (s *shard) primary() (primary, replica int) {
	labtest.Eventually(s.t, "a primary with its replica", func() bool {
		for primary, replica = range []int{1, 0} {
			if _, _, follows := s.role(replica); follows && s.is(primary, "master") {
				return true
			}
		}
		return false
	})
	return primary, replica
}

// settle has the primary write no more, and waits until its replica has everything.
func (s *shard) settle(primary, replica int) {
	s.t.Helper()
	s.hush(primary)
	labtest.Eventually(s.t, "the replica to have everything", func() bool {
		role, written, _ := s.role(primary)
		_, has, _ := s.role(replica)
		return role == "master" && has >= written
	})
}

// hush has a server take no writes until it is a replica.
func (s *shard) hush(i int) {
	s.t.Helper()
	if err := s.admin[i].Do(background, "CLIENT", "PAUSE", time.Hour.Milliseconds(), "WRITE").Err(); err != nil {
		s.t.Fatal(err)
	}
}

// takeOver waits until a replica has noticed that its primary is gone.
func (s *shard) takeOver(replica int) {
	s.t.Helper()
	s.mayTakeOver(replica, "no")
	labtest.Eventually(s.t, "the replica to take over", func() bool { return s.is(replica, "master") })
	s.mayTakeOver(replica, "yes")
}

// mayTakeOver says whether a replica leaves its primary alone however silent that is.
// On a busy machine a primary may be late without having been settled.
func (s *shard) mayTakeOver(replica int, leaves string) {
	s.t.Helper()
	if err := s.admin[replica].ConfigSet(background, "cluster-replica-no-failover", leaves).Err(); err != nil {
		s.t.Fatal(err)
	}
}

// follow waits until a former primary has become a replica.
func (s *shard) follow(former int) {
	s.t.Helper()
	labtest.Eventually(s.t, "the former primary to become a replica", func() bool { return s.is(former, "slave") })
	if err := s.admin[former].Do(background, "CLIENT", "UNPAUSE").Err(); err != nil {
		s.t.Fatal(err)
	}
	s.primary()
}

// kill ends the primary, which comes back as a replica after a while.
func (s *shard) kill(while func()) {
	s.t.Helper()
	primary, replica := s.primary()
	s.settle(primary, replica)
	// The port refuses everybody until the server can be told to take no writes.
	s.sites[primary].crash()
	if err := s.servers[primary].Kill(); err != nil {
		s.t.Fatal(err)
	}
	s.takeOver(replica)
	while()
	if err := s.servers[primary].Restart(background, false); err != nil {
		s.t.Fatal(err)
	}
	s.hush(primary)
	s.sites[primary].recover()
	s.follow(primary)
}

// hang stops the primary, which wakes a while after its replica has taken over.
func (s *shard) hang(while func()) {
	s.t.Helper()
	primary, replica := s.primary()
	s.settle(primary, replica)
	if err := s.servers[primary].Pause(); err != nil {
		s.t.Fatal(err)
	}
	s.takeOver(replica)
	while()
	if err := s.servers[primary].Resume(); err != nil {
		s.t.Fatal(err)
	}
	s.follow(primary)
}

// swap has the servers change places by themselves.
func (s *shard) swap() {
	s.t.Helper()
	_, replica := s.primary()
	// They give up after five seconds.
	const limit = 6 * time.Second
	var asked time.Time
	labtest.Eventually(s.t, "the replica to take over when asked to", func() bool {
		if time.Since(asked) > limit && s.admin[replica].Do(background, "CLUSTER", "FAILOVER").Err() == nil {
			asked = time.Now()
		}
		return s.is(replica, "master")
	})
	s.primary()
}
