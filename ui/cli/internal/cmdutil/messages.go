package cmdutil

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"dlock/inspect"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/internal/settings"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// Report prints an error, if there is one, and returns the exit code.
func (f *Factory) Report(ctx context.Context, err error) int {
	if err == nil {
		return exit.OK
	}
	if exit.IsBrokenPipe(err) {
		return exit.BrokenPipe
	}
	exitErr, worded := errors.AsType[*exit.Error](err)
	if !worded {
		if ctx.Err() != nil {
			return exit.Interrupted
		}
		exitErr = &exit.Error{Code: exit.Failure, Message: err.Error()}
	}
	if exitErr.Message != "" {
		hint := ""
		if exitErr.Code == exit.NoNode {
			hint = f.NoNodeHint()
		}
		f.Warnf("%s%s", exitErr.Message, hint)
	}
	return exitErr.Code
}

// UsesDefaultNode reports whether the user has named neither a node nor a recording.
func (f *Factory) UsesDefaultNode() bool {
	recorded := slices.ContainsFunc(f.Deployments(), func(d *Factory) bool { return d.readsRecording })
	return f.Settings.From("node").Kind == settings.FromDefault && !recorded
}

// NoNodeHint returns the advice to name a node, or nothing if one was named or a recording is read.
func (f *Factory) NoNodeHint() string {
	if f.UsesDefaultNode() {
		return "; no node was specified: use --node redis://HOST:6379, or set DLOCK_NODES"
	}
	return ""
}

// Warnf prints a message to standard error. All of it is escaped, since it may have
// text from a server in it.
func (f *Factory) Warnf(format string, args ...any) {
	line := f.redactor().Redact(f.withTargetHint(fmt.Sprintf(format, args...)))
	fmt.Fprintf(f.Stderr, "dlock: %s\n", text.Escaped(f.WithDeployment(line)))
}

// ErrorText returns the message of err, "" for nil.
func ErrorText(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}

// withTargetHint adds a reminder to a message that suggests a command without saying where the
// nodes are. Typed as shown, that command would go to the default server.
func (f *Factory) withTargetHint(message string) string {
	found := regexp.MustCompile(`\bdlock (ls|get|doctor|watch|top|release|why)\b( --acl)?`).FindStringSubmatch(message)
	if found == nil || found[2] != "" { // --acl needs no node
		return message
	}
	for _, option := range []string{"node", "profile"} {
		if f.Settings.From(option).Kind != settings.FromFlag {
			continue
		}
		if strings.Contains(message, " --"+option+" ") {
			return message
		}
		return message + " (with the same --" + option + " options)"
	}
	return message
}

// WarnUnread reports keys that the scan has found and not read.
func (f *Factory) WarnUnread(s inspect.Snapshot) {
	if unread := words.Unread(s.Scan); unread != "" {
		f.Warnf("%s", unread)
	}
}

// WarnOtherDatabases names the databases that a command which found nothing has not read.
func (f *Factory) WarnOtherDatabases(t inspect.Target) {
	if others := words.DatabasesWithKeys(t); others != "" {
		f.Warnf("%s; try %s", others, chooseDatabase(t.Databases[0].Number))
	}
}

// chooseDatabase names both ways, since --db conflicts with a database in the URL of --node.
func chooseDatabase(db int) text.Safe {
	return "--db " + words.Number(db) + ", or /" + words.Number(db) + " at the end of the URL"
}

// WarnKeysElsewhere reports which other databases have keys that get has not found.
func (f *Factory) WarnKeysElsewhere(t inspect.Target, missing []string) {
	unlocated := false
	for _, key := range missing {
		var in []text.Safe
		first := 0
		for _, db := range slices.Backward(t.Databases) {
			if slices.Contains(db.Found, key) {
				in = slices.Insert(in, 0, words.Number(db.Number))
				first = db.Number
			}
		}
		if len(in) == 0 {
			unlocated = true
			continue
		}
		f.Warnf("%s is in %s %s, not in %d; use %s", text.Argument(key), words.Verb(len(in), "database", "databases"),
			text.Join(in, ", "), t.DB, chooseDatabase(first))
	}
	if others := words.DatabasesWithKeys(t); unlocated && others != "" {
		f.Warnf("%s", others)
	}
}
