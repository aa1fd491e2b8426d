package diagnosis

import (
	"slices"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// isUnrecognised reports whether etcd or ZooKeeper has something under the name that matches no lock recipe.
func (c Case) isUnrecognised() bool {
	return slices.ContainsFunc(c.Lock.Copies, inspect.Copy.Unrecognised)
}

// unrecognised is the answer about an etcd or ZooKeeper key that matches no lock recipe. It advises removing the key
// with etcdctl or zkCli.sh, since dlock deletes no keys in these stores.
func (c explainedLock) unrecognised() Answer {
	var end text.Safe = "An ephemeral node then ends with its session; delete a persistent one with zkCli.sh."
	if c.Lock.Habits.Store == dialect.Etcd {
		end = "A key with a lease then expires; delete one without a lease with etcdctl del."
	}
	return Answer{
		Sentence: c.key + " exists, and dlock cannot tell whether it is a lock or data.",
		Stored:   []text.Safe{words.Prose(c.Lock.Copies[0].Error)},
		Steps: []Step{{
			Kind:   StepCheck,
			Advice: "Make sure in the application's code that this is a lock, and stop its holder. " + end,
		}},
	}
}
