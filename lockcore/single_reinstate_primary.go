package lockcore

import (
	"context"
	"time"

	"dlock/lockcore/node"
)

// A primary that has restarted may have been replaced by its replica. An entry that returns to it would keep its
// holder working beside the holders of the new primary. reinstate.lua rules that out by INFO. Where a script may not
// run INFO, the client does so here. model/replaced.pml checks the rule.

// errNoReplicaYet passes, so that the renewal is retried. reinstate.lua gives the same reply.
const errNoReplicaYet = callError("NOREPLICAS the server has restarted without the lock, and no replica follows it yet")

// isStillPrimary reports whether an entry may return to the server. silence is that of reinstate.lua, and asked is when
// the script has replied. An error means that this is still open.
func (s *singleServer) isStillPrimary(silence time.Duration, asked time.Time) (bool, error) {
	info, err := s.directInfo.readAfter(s.voter(), asked)
	if err != nil {
		return false, err
	}
	if info == "" {
		// A restart has closed all connections, and each new one goes to the server that a sentinel names.
		return s.voter().Topology() == node.Sentinel, nil
	}

	hasRestarted := infoField(info, "uptime_in_seconds") != "" && (sighting{info: info}).uptime() < silence
	if hasRestarted && infoField(info, "connected_slaves") == "0" {
		return false, errNoReplicaYet
	}
	return true, nil
}

// sharedInfo reads INFO outside of scripts. Callers that wait share one reply, since thousands of locks may return at once.
type sharedInfo struct {
	turn chan struct{} // has a value while a caller uses the fields below
	sent time.Time
	text string
	err  error
}

// readAfter returns the reply to an INFO that was sent after a time. It is "" if the server rejects INFO.
func (i *sharedInfo) readAfter(v *voter, after time.Time) (string, error) {
	i.turn <- struct{}{}
	defer func() { <-i.turn }()
	if !i.sent.After(after) {
		i.sent = time.Now()
		i.text, i.err = v.readDirectInfo()
	}
	return i.text, i.err
}

// readDirectInfo returns INFO as a command, or "" if the server rejects that.
func (v voter) readDirectInfo() (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), v.DialTimeout()+v.Timeout())
	defer cancel()
	info, err := v.Client().Info(ctx).Result()
	return info, passRefusal(err)
}
