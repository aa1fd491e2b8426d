package redis

import (
	"sync"

	"dlock/inspect/dialect"
)

// keysWithoutTTL remembers the possible locks without a TTL that a search has left out. The holds of
// their group may yet show that they are locks, and they must not be taken for new ones then. It is
// safe for concurrent use.
type keysWithoutTTL struct {
	mu sync.Mutex
	// reread says of each key whether it was read again since its group has a history.
	reread map[string]bool
}

func (k *keysWithoutTTL) add(key string) {
	const maxKeys = 2 * maxIdleReads
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.reread == nil || len(k.reread) >= maxKeys {
		k.reread = make(map[string]bool)
	}
	if !k.reread[key] {
		k.reread[key] = false
	}
}

func (k *keysWithoutTTL) has(key string) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	_, known := k.reread[key]
	return known
}

// takeDue reports, once for each key, that its group has a history by now.
func (k *keysWithoutTTL) takeDue(key string, of *dialect.Libraries) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	reread, known := k.reread[key]
	if !known || reread || !of.HasGroupTTL(key) {
		return false
	}
	k.reread[key] = true
	return true
}
