package ensemble

import (
	"regexp"
	"sync"

	"dlock/inspect/dialect"
	"dlock/inspect/internal/recipe"
)

var patroniLeader = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^/service/[^/]+(/\d+)?/leader$`)
})

// Patroni decodes the leader's key of Patroni in its usual namespace: one key without a queue, in either store.
func Patroni(key string) (d dialect.Decoded, ok bool) {
	return recipe.Patroni(), patroniLeader().MatchString(key)
}

// PatroniRefusal is why that key is not released.
const PatroniRefusal = "deleting Patroni's leader key starts a database failover. Use patronictl switchover."
