package lockcore

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"
)

// An Obstacle is why clients cannot shorten a node's long quarantine. The client that meets one
// stores it on that node, for other clients and for the inspector.
type Obstacle struct {
	// Keys are locks that may be held, and under which the node has a value that no client of
	// this package wrote; the first few, as raw bytes from Redis. If there are none, a node has
	// rejected SCAN.
	Keys []string
}

const (
	// obstacleLife is how long a stored Obstacle outlasts the last recovery that met it.
	obstacleLife = time.Minute
	// maxObstacleKeys keeps messages short.
	maxObstacleKeys = 3
	obstacleTag     = "obstacle"
)

// ObstacleKey returns the key under which a node in quarantine may store an [Obstacle].
func ObstacleKey(prefix string) string { return CompanionKey(prefix, WaitCompanion, NodeKey(prefix)) }

// ParseObstacle parses the value of [ObstacleKey]. It returns nil for any other value.
func ParseObstacle(value string) *Obstacle {
	parts := strings.Split(value, "\x00")
	if parts[0] != obstacleTag {
		return nil
	}
	return &Obstacle{Keys: parts[1:min(len(parts), 1+maxObstacleKeys)]}
}

// Error names the cause and the remedy.
func (o *Obstacle) Error() string {
	if len(o.Keys) == 0 {
		return "a node rejects SCAN; allow it with ACL SETUSER USER +scan"
	}
	return fmt.Sprintf("it has another library's value under %.80q; delete that with dlock release KEY --token VALUE",
		o.Keys)
}

// syncObstacle stores, deletes or reads the obstacle of node i after a recovery. failure is nil if
// that has succeeded. Errors are ignored: only messages depend on this.
func (l *Locker) syncObstacle(i int, failure error) {
	ctx, cancel := context.WithTimeout(context.Background(), l.slowest())
	defer cancel()

	client := l.voters[i].Client()
	key := ObstacleKey(l.cfg.prefix)
	o, met := errors.AsType[*Obstacle](failure)
	if met {
		o.Keys = o.Keys[:min(len(o.Keys), maxObstacleKeys)]
	}
	stored := client.Get(ctx, key).Val()
	switch {
	case IsMarker(stored): // of clients that list this node alone, see SingleMarkerKey
	case met:
		client.Set(ctx, key, strings.Join(append([]string{obstacleTag}, o.Keys...), "\x00"), obstacleLife)
	case failure == nil:
		client.Del(ctx, key)
	default:
		o = ParseObstacle(stored)
	}
	l.admissions[i].obstacle.Store(o)
}

func (l *Locker) quarantineError(i int, left time.Duration) *QuarantineError {
	if len(l.voters) == 1 {
		// A marker shows more until its review, if the server's clock has been set back.
		return &QuarantineError{Left: min(left, singleQuarantineWait), JustStarted: l.voters[i].young != nil, alone: true}
	}
	if !l.isLong(left) {
		return &QuarantineError{Left: left, witnessed: l.admissions[i].witnessed.Load()}
	}
	return &QuarantineError{Left: left, Obstacle: l.admissions[i].obstacle.Load()}
}
