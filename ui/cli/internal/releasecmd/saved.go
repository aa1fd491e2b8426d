package releasecmd

import (
	"net"
	"slices"
	"strconv"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/internal/release"
	"dlock/ui/settings"
	"dlock/ui/text"
	"dlock/ui/words"
)

// savePossibleData copies to a file what a release is about to delete, if that may be data. It says so at once, since
// the process may not outlast the release. It returns the file's name, or "".
func savePossibleData(f *cmdutil.Factory, target inspect.Target, attempts []attempt) string {
	i := slices.IndexFunc(attempts, deletesPossibleData) // such a key is never part of a list
	if i < 0 {
		return ""
	}
	a := &attempts[i]
	raw, entry := removedBy(a)
	if raw == nil {
		return ""
	}
	owner, _ := release.OwnerWith(&a.Before, a.Plan.Token)
	file, err := f.SaveEntry(raw.SavedCommand(entry, owner.Expiry.At))
	if err != nil {
		f.Warnf("releasing without a saved copy, since the state folder cannot be written: %s; "+
			"set XDG_STATE_HOME to a writable folder", settings.OSReason(err))
		return ""
	}

	var effect text.Safe = "this restores it and replies 1, unless it has expired or exists again"
	if raw.Type == "stream" && raw.Length > 0 {
		effect = "this appends it with a new ID"
	}
	pg := f.NewPage(f.Stderr)
	pg.Paragraph(0, "A private copy is kept for "+words.Number(cmdutil.SavedEntryDays)+" days. If it was data, "+effect+
		". Add your login and TLS options:")
	for _, n := range target.Nodes {
		if slices.Contains(owner.Votes, n.Name) {
			pg.Line("  %s", restoreCommand(n.Addr, a.Before.ID.DB, file))
		}
	}
	_ = pg.Print(f.Stderr) // there is nowhere else to say that this failed
	return file
}

// removedBy returns the entry that an attempt removes. The key is nil for a collection in a library's format, and
// outside Redis.
func removedBy(a *attempt) (*dialect.Raw, dialect.RawEntry) {
	raw := a.Plan.Raw()
	if raw != nil {
		entry, _ := raw.Find(a.Plan.Token)
		return raw, entry
	}
	for _, c := range a.Before.Copies {
		stored, _ := c.Entry()
		if a.Before.OnRedis() && stored.HasValue && c.Stores(a.Plan.Token) {
			entry := dialect.RawEntry{Item: dialect.Item{Value: stored.Value}}
			return &dialect.Raw{Key: a.Before.ID.Key, Type: "string", Entries: []dialect.RawEntry{entry}}, entry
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
