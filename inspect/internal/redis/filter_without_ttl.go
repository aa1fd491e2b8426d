package redis

import (
	"sync"

	"dlock/inspect/dialect"
)

// keysWithoutTTL remembers the possible locks without a TTL that a search has read but not listed. Such a key is listed
// later if other keys of its group turn out to be locks. This record then shows that the key existed before, so that it
// is not reported as newly acquired.
// It is safe for concurrent use.
type keysWithoutTTL struct {
	mu sync.Mutex
	// reread says for each key whether takeDue has returned true for it.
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

// takeDue reports whether a remembered key is to be read again, because the other keys of its group are now known to be
// locks with a TTL. It returns true once for each key.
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
