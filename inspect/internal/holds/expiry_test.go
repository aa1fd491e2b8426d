package holds

import (
	"testing"
	"time"
)

// counted is a group that was watched for an hour.
func counted(released, expired int64, e Evidence) *Group {
	return &Group{Endings: Endings{Released: released, Expired: expired}, Watched: time.Hour, Evidence: e}
}

func TestWhenAnExpiryIsAnAlarm(t *testing.T) {
	const s = time.Second
	unique, constant := Hold{Ending: Expired, TTL: 10 * s}, Hold{Ending: Expired, TTL: 10 * s, Constant: true}
	varying := counted(20, 1, Evidence{})
	varying.Recent = []time.Duration{s, s, 2 * s, 3 * s, 6 * s, 9 * s}
	for name, c := range map[string]struct {
		group *Group
		hold  Hold
		want  bool
	}{
		"no group":                          {nil, unique, false},
		"a renewed hold":                    {nil, Hold{Ending: Expired, Renewed: true}, true},
		"a release":                         {nil, Hold{Ending: Released, Renewed: true}, false},
		"a group that releases":             {counted(1, 1, Evidence{}), unique, true},
		"one that renews":                   {counted(0, 1, Evidence{Upkeep: true}), unique, true},
		"one that does neither":             {counted(0, 1, Evidence{}), unique, false},
		"one in which nearly all expire":    {counted(1, 10, Evidence{}), unique, false},
		"a queued job":                      {counted(9, 1, Evidence{}), Hold{Ending: Expired, Enqueued: true}, false},
		"a token among unpaired deletes":    {counted(5, 1, Evidence{FreeDeletes: 3}), unique, true},
		"a token that clients retry for":    {counted(1, 1, Evidence{Awaited: true}), unique, true},
		"a constant":                        {counted(5, 1, Evidence{}), constant, true},
		"a constant with few releases":      {counted(4, 1, Evidence{}), constant, false},
		"a constant that often expires":     {counted(17, 3, Evidence{}), constant, false},
		"and clients retry for it":          {counted(6, 3, Evidence{Awaited: true}), constant, true},
		"but most of its holds expire":      {counted(6, 7, Evidence{Awaited: true}), constant, false},
		"but other hosts clear it":          {counted(6, 1, Evidence{Awaited: true, UnpairedDeletes: 2}), constant, false},
		"a constant, watched too briefly":   {counted(5, 1, Evidence{}), Hold{Ending: Expired, Constant: true, TTL: time.Hour}, false},
		"a constant with random times":      {varying, constant, false},
		"and a TTL far above them":          {varying, Hold{Ending: Expired, Constant: true, TTL: time.Minute}, true},
		"a flag":                            {counted(19, 1, Evidence{FreeDeletes: 1}), constant, false},
		"a renewed constant beside a flag":  {counted(19, 1, Evidence{FreeDeletes: 1}), Hold{Ending: Expired, Constant: true, Renewed: true}, true},
		"a constant that other hosts clear": {counted(20, 1, Evidence{UnpairedDeletes: 5}), constant, false},
	} {
		if c.group.ExpiryIsAlarm(c.hold) != c.want {
			t.Errorf("%s: want %v", name, c.want)
		}
	}
}

func TestWhenAHoldWasShortened(t *testing.T) {
	const m = time.Minute
	g := counted(0, 1, Evidence{LongestTTL: 10 * m})
	for name, c := range map[string]struct {
		group  *Group
		lasted time.Duration
		hold   Hold
		want   bool
	}{
		"it ended well before its TTL":       {nil, m, Hold{Ending: Expired, StartSeen: true, TTL: 10 * m}, true},
		"it ended at about its TTL":          {nil, 10*m - time.Second, Hold{Ending: Expired, StartSeen: true, TTL: 10 * m}, false},
		"it lasted longer":                   {nil, 20 * m, Hold{Ending: Expired, StartSeen: true, TTL: 10 * m}, false},
		"its start was not seen":             {nil, m, Hold{Ending: Expired, TTL: 10 * m}, false},
		"it was released":                    {nil, m, Hold{Ending: Released, StartSeen: true, TTL: 10 * m}, false},
		"it was renewed":                     {nil, m, Hold{Ending: Expired, StartSeen: true, TTL: 10 * m, Renewed: true}, false},
		"it lingers, and had a short TTL":    {g, m, Hold{Ending: Expired, TTL: m, Lingers: true}, true},
		"it lingers, and had the full TTL":   {g, m, Hold{Ending: Expired, TTL: 10 * m, Lingers: true}, false},
		"it lingers, and its TTL is unknown": {nil, m, Hold{Ending: Expired, Lingers: true}, true},
		"it lingers, without a group":        {nil, m, Hold{Ending: Expired, TTL: m, Lingers: true}, false},
		"another library's short TTL":        {g, m, Hold{Ending: Expired, TTL: m}, false},
	} {
		c.hold.Start, c.hold.End = start, start.Add(c.lasted)
		if c.hold.WasShortened(c.group) != c.want {
			t.Errorf("%s: want %v", name, c.want)
		}
	}
}

func TestWhichGroupsHaveTheTTLOfALock(t *testing.T) {
	for name, c := range map[string]struct {
		group *Group
		want  time.Duration
	}{
		"jobs that release their locks":              {counted(20, 0, Evidence{}), time.Minute},
		"a job that has run once":                    {counted(1, 0, Evidence{}), 0},
		"flags that any client clears":               {counted(20, 0, Evidence{UnpairedDeletes: 15}), 0},
		"a wanted lock that expires every third run": {counted(20, 10, Evidence{Awaited: true}), 0},
	} {
		c.group.Pattern = "job:*"
		c.group.TTL = time.Minute
		log := new(Log)
		log.Seed(Groups{c.group})
		got := log.UsualLockTTL("job:7")
		if got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}
