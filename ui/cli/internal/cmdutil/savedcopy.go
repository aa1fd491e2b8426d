package cmdutil

import (
	"fmt"
	"net"
	"slices"
	"strconv"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/internal/release"
	"dlock/ui/settings"
	"dlock/ui/text"
	"dlock/ui/words"
)

// SavedCopy is the file that restores what a release has deleted.
type SavedCopy struct {
	ID inspect.ID
	// File is "" if there was nothing to save.
	File string

	addrs         []string // of the servers that had the entry
	isStreamEntry bool
}

// SaveCopy saves what a plan is about to delete from a key.
func (f *Factory) SaveCopy(target inspect.Target, l *inspect.Lock, p *inspect.Plan) (SavedCopy, error) {
	raw, entry := removedBy(l, p)
	if raw == nil {
		return SavedCopy{}, nil
	}
	owner, _ := release.OwnerWith(l, p.Token)
	file, err := f.saveEntry(raw.SavedCommand(entry, owner.Expiry.At))
	if err != nil {
		return SavedCopy{}, fmt.Errorf("the state folder cannot be written: %s; set XDG_STATE_HOME to a writable folder",
			settings.OSReason(err))
	}

	saved := SavedCopy{ID: l.ID, File: file, isStreamEntry: raw.Type == "stream" && raw.Length > 0}
	for _, n := range target.Nodes {
		if slices.Contains(owner.Votes, n.Name) {
			saved.addrs = append(saved.addrs, n.Addr)
		}
	}
	return saved, nil
}

// PrintRestore says on standard error how to restore a copy.
func (f *Factory) PrintRestore(saved SavedCopy) {
	var effect text.Safe = "this restores it and replies 1, unless it has expired or exists again"
	if saved.isStreamEntry {
		effect = "this appends it with a new ID"
	}
	pg := f.NewPage(f.Stderr)
	pg.Paragraph(0, "A private copy of "+text.Argument(saved.ID.Key)+" is kept for "+words.Number(SavedEntryDays)+
		" days. If it was data, "+effect+". Add your login and TLS options:")
	for _, addr := range saved.addrs {
		if f.Settings.Tunnel == nil {
			pg.Line("  %s", restoreCommand(addr, saved.ID.DB, saved.File))
			continue
		}
		// From this machine, the same address may lead to another server.
		pg.Line("  %s", restoreCommand("HOST:PORT", saved.ID.DB, saved.File))
		pg.Paragraph(4, "redis-cli does not use --via, so forward HOST and PORT to "+text.Clean(addr)+" behind it.")
	}
	_ = pg.Print(f.Stderr) // there is nowhere else to say that this failed
}

// removedBy returns the entry that a plan removes. The key is nil for a collection in a library's format, and
// outside Redis.
func removedBy(l *inspect.Lock, p *inspect.Plan) (*dialect.Raw, dialect.RawEntry) {
	raw := p.Raw()
	if raw != nil {
		entry, _ := raw.Find(p.Token)
		return raw, entry
	}
	hash := l.UnknownHashPart(p.Token)
	if hash != nil {
		return hash, hash.Entries[0]
	}
	for _, c := range l.Copies {
		stored, _ := c.Entry()
		if l.OnRedis() && stored.HasValue && c.Stores(p.Token) {
			entry := dialect.RawEntry{Item: dialect.Item{Value: stored.Value}}
			return &dialect.Raw{Key: l.ID.Key, Type: "string", Entries: []dialect.RawEntry{entry}}, entry
		}
	}
	return nil, dialect.RawEntry{}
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
	return text.Escaped(text.Shell(command...) + " < " + text.Shell(file))
}
