package cmdutil

import (
	"time"

	"dlock/inspect"
	"dlock/inspect/judge"
)

// Some inspectors need only a part of what earlier runs have saved, or have a part of their own.

// onlyAges recalls when a hold was first seen, and nothing else but its hang, which its read would otherwise erase.
type onlyAges struct {
	judge.NoMemory
	of judge.Memory
}

func (m onlyAges) Since(id inspect.ID, token string, ends inspect.Expiry, used time.Time) (own, word time.Time) {
	return m.of.Since(id, token, ends, used)
}

func (m onlyAges) HungAt(id inspect.ID, token string) time.Time { return m.of.HungAt(id, token) }

// withoutAccesses takes a key's last access for a client's, even if it was dlock's own read.
type withoutAccesses struct{ judge.Memory }

func (withoutAccesses) UsedBefore(inspect.ID, string, time.Time) time.Time { return time.Time{} }

type ownLeaders struct {
	judge.Memory
	leaders func() []inspect.Leadership
}

func (m ownLeaders) Leaders() []inspect.Leadership { return m.leaders() }

// withLeaders applies [Factory.EarlierLeaders], which may be nil.
func withLeaders(c inspect.Config, leaders func() []inspect.Leadership) inspect.Config {
	if leaders != nil {
		c.Memory = ownLeaders{judge.MemoryOrNone(c.Memory), leaders}
	}
	return c
}
