package cmdutil

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/release"
	"dlock/ui/internal/settings"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// Copies collects what a release is about to delete from one database. The zero value is empty.
type Copies struct {
	ids            []inspect.ID
	commands       map[string][]string // by the address of the server that they restore
	hasStreamEntry bool
}

// ErrNoCopy is why a key cannot be saved if [Copies.Add] rejects it.
var ErrNoCopy = errors.New("dlock has not read enough of it to save a copy; check it with dlock why")

// Add notes what a plan deletes, and reports whether that can be saved. The plans of one key must follow each other.
func (c *Copies) Add(target inspect.Target, l *inspect.Lock, p *inspect.Plan) bool {
	raw, entry := removedBy(l, p)
	if raw == nil {
		return false
	}
	if c.commands == nil {
		c.commands = make(map[string][]string)
	}
	c.ids = append(c.ids, l.ID)
	c.hasStreamEntry = c.hasStreamEntry || raw.Type == "stream" && raw.Length > 0

	owner, _ := release.OwnerWith(l, p.Token)
	command := raw.SavedCommand(entry, owner.Expiry.At)
	for _, addr := range addrsOf(target, owner) {
		c.commands[addr] = append(c.commands[addr], command)
	}
	return true
}

// unknownAddr stands for an address that the user has to fill in.
const unknownAddr = "HOST:PORT"

// addrsOf returns the servers that store an owner's token. It is never empty, so that a copy is saved in any case.
func addrsOf(target inspect.Target, owner inspect.Owner) (addrs []string) {
	for _, n := range target.Nodes {
		if slices.Contains(owner.Votes, n.Name) {
			addrs = append(addrs, n.Addr)
		}
	}
	if addrs == nil {
		return []string{unknownAddr}
	}
	return addrs
}

// SavedCopy has the files that restore what a release has deleted.
type SavedCopy struct {
	ids            []inspect.ID
	files          []serverFile
	hasStreamEntry bool
}

type serverFile struct{ addr, name string }

// File is the name of the first server's file.
func (s SavedCopy) File() string { return s.files[0].name }

// SaveCopies writes one file for each server, however many keys there are. Servers with the same content share it.
// c must not be empty.
func (f *Factory) SaveCopies(c *Copies) (SavedCopy, error) {
	saved := SavedCopy{ids: slices.Compact(slices.Clone(c.ids)), hasStreamEntry: c.hasStreamEntry}
	for _, addr := range slices.Sorted(maps.Keys(c.commands)) {
		commands := c.commands[addr]
		same := slices.IndexFunc(saved.files, func(file serverFile) bool { return slices.Equal(c.commands[file.addr], commands) })
		if same >= 0 {
			saved.files = append(saved.files, serverFile{addr, saved.files[same].name})
			continue
		}
		name, err := f.saveEntry(strings.Join(commands, "\n"))
		if err != nil {
			return SavedCopy{}, fmt.Errorf("the state folder cannot be written: %s; set XDG_STATE_HOME to a writable folder",
				settings.OSReason(err))
		}
		saved.files = append(saved.files, serverFile{addr, name})
	}
	return saved, nil
}

// PrintRestore says on standard error how to restore a copy.
func (f *Factory) PrintRestore(saved SavedCopy) {
	db := saved.ids[0].DB
	pg := f.NewPage(f.Stderr)
	pg.Paragraph(0, saved.summary()+" Add your login and TLS options:")
	for _, file := range saved.files {
		if f.Settings.Tunnel == nil {
			pg.Line("  %s", restoreCommand(file.addr, db, file.name))
			continue
		}
		// From this machine, the same address may lead to another server.
		pg.Line("  %s", restoreCommand(unknownAddr, db, file.name))
		pg.Paragraph(4, "redis-cli does not use --via, so forward HOST and PORT to "+text.Clean(file.addr)+" behind it.")
	}
	_ = pg.Print(f.Stderr) // there is nowhere else to say that this failed
}

func (s SavedCopy) summary() text.Safe {
	days := words.Number(SavedEntryDays) + " days"
	if len(s.ids) > 1 {
		return "Private copies of " + text.Count(len(s.ids)) + " keys are kept for " + days +
			". This restores all that have not expired and do not exist again; for one key, send only its lines of the file."
	}
	var effect text.Safe = "this restores it and replies 1, unless it has expired or exists again"
	if s.hasStreamEntry {
		effect = "this appends it with a new ID"
	}
	return "A private copy of " + text.Argument(s.ids[0].Key) + " is kept for " + days + ". If it was data, " + effect + "."
}

// removedBy returns the entry that a plan removes. The key is nil if that was not read, and outside Redis.
func removedBy(l *inspect.Lock, p *inspect.Plan) (*dialect.Raw, dialect.RawEntry) {
	raw := p.Raw()
	if raw != nil {
		entry, _ := raw.Find(p.Token)
		return raw, entry
	}
	part := cmp.Or(l.UnknownHashPart(p.Token), l.PerNodeCopy(p.Token))
	if part != nil {
		return part, part.Entries[0]
	}
	for _, c := range l.Copies {
		stored, _ := c.Entry()
		if !l.OnRedis() || !c.Stores(p.Token) {
			continue
		}
		if stored.HasValue {
			entry := dialect.RawEntry{Item: dialect.Item{Value: stored.Value}}
			return &dialect.Raw{Key: l.ID.Key, Type: "string", Entries: []dialect.RawEntry{entry}}, entry
		}
		part := removedFrom(stored, l.StoredToken(p.Token))
		if part != nil {
			return part, part.Entries[0]
		}
	}
	return nil, dialect.RawEntry{}
}

// removedFrom returns what the release of a token removes from a collection in a library's format: the item of that
// name if there are other holders, and else all of it.
func removedFrom(e dialect.Entry, token string) *dialect.Raw {
	if !slices.Contains([]string{"hash", "set", "zset"}, e.Type) || len(e.Items) == 0 {
		return nil
	}
	format, _ := dialect.Recognise(e)
	value, isItem := e.Item(token)
	switch {
	case isItem && (len(format.Holders) > 1 || e.Cut):
		entry := dialect.RawEntry{Item: dialect.Item{Name: token, Value: value}}
		return &dialect.Raw{Key: e.Key, Type: e.Type, Length: int64(len(e.Items)), Entries: []dialect.RawEntry{entry}}
	case e.Cut:
		return nil
	}
	return dialect.WholeCollection(e)
}

// restoreCommand sends a saved file to a server.
func restoreCommand(addr string, db int, file string) text.Safe {
	command := []string{"redis-cli", "-s", addr}
	host, port, err := net.SplitHostPort(addr)
	if err == nil {
		command = []string{"redis-cli", "-h", host, "-p", port}
	}
	if db > 0 {
		command = append(command, "-n", strconv.Itoa(db))
	}
	return text.Escaped(text.Foreign(command...) + " < " + text.Foreign(file) + text.ForeignNote(append(command, file)...))
}
