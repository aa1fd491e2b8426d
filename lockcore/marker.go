package lockcore

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/lockcore/node"
)

// A node's marker tells whether the node may have forgotten grants: a node
// without one has lost its data, and one whose server was restarted may have
// lost the last of it. Either stays out until the longest lock it may have
// forgotten is over. See script/birth.lua.

// Marker is what a node's marker says (see NodeKey).
type Marker struct {
	// Until is the moment, by the node's own clock, up to which the node grants no
	// lock since it may have forgotten some; the zero time if there is none.
	Until time.Time
	// Longest is the longest time to live that the node goes by. A node whose server
	// was restarted since the marker was written grants no lock for so long, and a
	// hundredth more, from its start on.
	Longest time.Duration
	// Run is the run id of the server that wrote the marker, "" if it is not known.
	Run string
}

// ParseMarker reads the value of a node's marker. It reports false for everything
// that the scripts do not write.
func ParseMarker(value string) (Marker, bool) {
	if !IsMarker(value) {
		return Marker{}, false
	}
	words := strings.SplitN(value, " ", 3)
	birth, _ := strconv.ParseInt(words[0], 10, 64)
	longest, _ := strconv.ParseInt(words[1], 10, 64)
	if birth > mostMs || longest > mostMs/1000 {
		return Marker{}, false
	}
	m := Marker{Longest: time.Duration(longest) * time.Millisecond, Run: words[2]}
	if birth != 0 {
		m.Until = time.UnixMilli(birth + longest + (longest+99)/100) // as common.lua has it
	}
	return m, true
}

// mostMs bounds what is taken for a time, so that sums do not overflow.
const mostMs = int64(1) << 53

// runID is what is known of the present run of a node's server.
type runID struct{ seen atomic.Value }

func (r *runID) load() string {
	s, _ := r.seen.Load().(string)
	return s
}

// checkIn runs on each new connection to the node, before anything else is
// sent on it. The connections of before a restart die with the server, so
// whoever sends something after a restart has checked in first.
func (r *runID) checkIn(marker string) func(ctx context.Context, cn *redis.Conn) error {
	return func(ctx context.Context, cn *redis.Conn) error {
		// All of it, since servers before 7.0 tell one section or all.
		info, err := cn.Info(ctx).Result()
		if err != nil {
			return passRefusal(err)
		}
		run := infoField(info, "run_id")
		if run == "" {
			return nil
		}
		r.seen.Store(run)
		up := upSince(info)
		return passRefusal(cn.Eval(ctx, birthScript.source, []string{marker}, 0, 0, run, 1, up.Milliseconds()).Err())
	}
}

// upSince is for how long at least the server has been what it is. One that may have
// been a replica, as after a fail-over, has another one's data, and what that lacks was
// granted until then; so nothing is known of it.
func upSince(info string) time.Duration {
	if strings.Trim(infoField(info, "master_replid2"), "0") != "" || infoField(info, "master_replid2") == "" {
		return 0
	}
	// In whole seconds, of which the first may not have been a whole one.
	uptime, _ := strconv.ParseInt(infoField(info, "uptime_in_seconds"), 10, 32)
	return time.Duration(max(0, uptime-1)) * time.Second
}

// infoField is a field of an answer to INFO, "" if there is none.
func infoField(info, name string) string {
	_, rest, _ := strings.Cut("\n"+info, "\n"+name+":")
	value, _, _ := strings.Cut(rest, "\n")
	return strings.TrimSpace(value)
}

// passRefusal drops the error of a server that does not let us look, which
// must not keep us from connecting, and keeps that of a broken connection. It also
// keeps a refusal that passes, such as LOADING: the connection would vote unchecked afterwards.
func passRefusal(err error) error {
	var reply redis.Error
	if errors.As(err, &reply) && node.Classify(err) != node.NotServing {
		return nil
	}
	return err
}
