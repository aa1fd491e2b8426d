package agecache

import (
	"encoding/json"
	"io"
	"os"
	"slices"
	"sync"
	"time"

	"dlock/inspect"
)

const (
	groupsFile = "groups"
	// saveGroupsEvery bounds what a watch that is killed loses, and how old another command finds the statistics.
	saveGroupsEvery = 5 * time.Second
	maxGroupsBytes  = 4 << 20
)

// GroupFile keeps the statistics of one database's groups between runs. It is safe for concurrent use.
type GroupFile struct {
	cache *Cache
	db    int
	now   func() time.Time

	mu      sync.Mutex
	file    string // of the server that the groups are about
	groups  inspect.Groups
	loaded  bool
	unsaved bool
	saveAt  time.Time
}

// storedGroup is a group in the file, which is a JSON array. Durations are in nanoseconds.
type storedGroup struct {
	Pattern  string          `json:"pattern"`
	Folded   bool            `json:"folded,omitempty"`
	Released int64           `json:"released"`
	Expired  int64           `json:"expired"`
	Lost     int64           `json:"lost"`
	Unknown  int64           `json:"unknown"`
	P50      time.Duration   `json:"p50"`
	Max      time.Duration   `json:"max"`
	TTL      time.Duration   `json:"ttl"`
	Watched  time.Duration   `json:"watched"`
	Last     time.Time       `json:"last"`
	Recent   []time.Duration `json:"recent"`
	inspect.GroupEvidence
}

// Groups returns the file of a database. It does no I/O.
func (c *Cache) Groups(db int) *GroupFile {
	return &GroupFile{cache: c, db: db, file: c.currentFile(groupsFile, db), now: c.now}
}

// Load returns the statistics of earlier runs.
func (f *GroupFile) Load() inspect.Groups {
	f.mu.Lock()
	defer f.mu.Unlock()
	if file := f.cache.currentFile(groupsFile, f.db); !f.loaded || file != f.file {
		f.save()
		f.file = file
		f.groups = f.read()
		f.loaded = true
	}
	return f.groups
}

// read returns nothing for a file that is missing or damaged: the statistics are then gathered again.
func (f *GroupFile) read() (groups inspect.Groups) {
	var stored []storedGroup
	if !readJSON(f.file, &stored) {
		return nil
	}
	for _, g := range stored {
		if f.now().Sub(g.Last) < retention && min(g.Released, g.Expired, g.Lost, g.Unknown) >= 0 {
			groups = append(groups, g.group())
		}
	}
	return inspect.Groups{}.Merged(groups)
}

func (g *storedGroup) group() *inspect.Group {
	return &inspect.Group{
		Pattern:  g.Pattern,
		Folded:   g.Folded,
		P50:      g.P50,
		Max:      g.Max,
		TTL:      g.TTL,
		Watched:  g.Watched,
		Last:     g.Last,
		Recent:   g.Recent,
		Endings:  inspect.Endings{Released: g.Released, Expired: g.Expired, Lost: g.Lost, Unknown: g.Unknown},
		Evidence: g.GroupEvidence,
	}
}

// Share takes the statistics of a running watch, and saves them now and then.
func (f *GroupFile) Share(s inspect.Snapshot) {
	f.mu.Lock()
	f.unsaved = f.unsaved || len(s.Groups) > 0 && !slices.Equal(s.Groups, f.groups) // a changed group is a new copy
	f.groups = s.Groups
	f.loaded = true
	due := !s.At.Before(f.saveAt)
	f.mu.Unlock()
	if due {
		f.Save()
	}
}

// Save merges the statistics with what other runs have written. A folder that cannot be written
// to costs only the statistics.
func (f *GroupFile) Save() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.save()
}

func (f *GroupFile) save() {
	if !f.unsaved {
		return
	}
	var stored []storedGroup
	for _, g := range f.groups.Merged(f.read()) {
		stored = append(stored, storedGroupOf(g))
	}
	_ = replaceFile(f.file, func(w io.Writer) error { return json.NewEncoder(w).Encode(stored) })
	f.unsaved = false
	f.saveAt = f.now().Add(saveGroupsEvery)
}

func storedGroupOf(g *inspect.Group) storedGroup {
	return storedGroup{
		Pattern:       g.Pattern,
		Folded:        g.Folded,
		Released:      g.Released,
		Expired:       g.Expired,
		Lost:          g.Lost,
		Unknown:       g.Unknown,
		P50:           g.P50,
		Max:           g.Max,
		TTL:           g.TTL,
		Watched:       g.Watched,
		Last:          g.Last,
		Recent:        g.Recent,
		GroupEvidence: g.Evidence,
	}
}

func readJSON[T any](file string, into *T) bool {
	if info, err := os.Stat(file); err != nil || !info.Mode().IsRegular() || info.Size() > maxGroupsBytes {
		return false
	}
	data, err := os.ReadFile(file)
	return err == nil && json.Unmarshal(data, into) == nil
}
