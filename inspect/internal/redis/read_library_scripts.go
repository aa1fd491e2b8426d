package redis

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/lockcore/node"
)

// scriptsAge is how long the result of SCRIPT EXISTS is cached. The command is sent only for a lock
// that several libraries may have written.
const scriptsAge = 10 * time.Minute

// scripts records which libraries' scripts a server has cached.
type scripts struct {
	asked time.Time
	ran   func(library string) bool // whether the server has a script of that library; nil if that is unknown
}

// queryScripts handles the locks whose value fits the formats of several libraries. It narrows the candidates down by
// which libraries' Lua scripts the server has cached. One SCRIPT EXISTS serves all locks; it reads no data and loads no
// script.
func (srv *server) queryScripts(ctx context.Context, c *cost, questions []*question) error {
	isAmbiguous := func(q *question) bool {
		return q.Sample.Presence == evidence.Present && q.Sample.Reading.Ambiguous()
	}
	if !slices.ContainsFunc(questions, isAmbiguous) {
		return nil
	}

	srv.mu.Lock()
	known := srv.scripts
	srv.mu.Unlock()
	if now := srv.Now(); srv.allowed("SCRIPT") && (known.asked.IsZero() || now.Sub(known.asked) >= scriptsAge) {
		args := []any{"script", "exists"}
		for _, f := range dialect.Fingerprints() {
			args = append(args, f.SHA1)
		}
		b := srv.batch()
		cmd := b.ask(ctx, args...)
		if _, _, err := srv.send(ctx, c, b); err != nil {
			return err
		}
		known = scripts{asked: now, ran: srv.readScripts(cmd)}
		srv.mu.Lock()
		srv.scripts = known
		srv.mu.Unlock()
	}
	if known.ran == nil {
		return nil
	}

	// Locks with the same format usually point to the same Recognition. unchanged is the last Recognition that the
	// cached scripts could not narrow down, so that further locks with that Recognition are skipped.
	var unchanged *evidence.Recognition
	for _, q := range questions {
		r := q.Sample.Reading
		if q.Sample.Presence != evidence.Present || r.Recognised() == unchanged || !r.Ambiguous() {
			continue
		}
		q.Sample.Reading = r.Refined(r.Decoded().Narrow(known.ran))
		if q.Sample.Reading == r {
			unchanged = r.Recognised()
		}
	}
	return nil
}

// readScripts parses the reply to SCRIPT EXISTS. It returns nil after an error.
func (srv *server) readScripts(cmd *redis.Cmd) func(library string) bool {
	reply, err := cmd.Slice()
	if err != nil {
		srv.recordRejection("SCRIPT", err)
		return nil
	}
	known := make([]bool, len(reply))
	for n, one := range reply {
		known[n] = one == int64(1) || one == true
	}
	return dialect.Ran(known)
}

// narrow takes a decoded value that may fit several libraries, and narrows the candidates down by which libraries' Lua
// scripts the server had at the last SCRIPT EXISTS. Without such a result it returns d unchanged.
func (srv *server) narrow(d dialect.Decoded) dialect.Decoded {
	srv.mu.Lock()
	ran := srv.scripts.ran
	srv.mu.Unlock()
	if ran == nil {
		return d
	}
	return d.Narrow(ran)
}

func (srv *server) Scripting(ctx context.Context) evidence.Scripting {
	b := srv.batch()
	c := cost{}
	// This tests whether EVAL and EVALSHA work, without running a script: -1 is an invalid number of keys. The server
	// checks that a command exists and is permitted before it checks the arguments, so the error tells which is the
	// case.
	cmds := []interface{ Err() error }{b.ask(ctx, "eval", "", -1), b.ask(ctx, "evalsha", node.UnknownScript, -1)}
	if _, _, err := srv.send(ctx, &c, b); err != nil {
		return evidence.ScriptsRun
	}

	denied := false
	for _, cmd := range cmds {
		switch err := cmd.Err(); node.Classify(err) {
		case node.Forbidden:
			denied = true
		case node.Refused:
			if strings.Contains(err.Error(), unknownCommand) {
				return evidence.ScriptsMissing
			}
		}
	}
	if !denied {
		return evidence.ScriptsRun
	}
	return srv.needsScripts(ctx, &c)
}

// needsScripts decides whether it matters that the ACL denies scripts to the user. It does not matter for a user who
// may not run SET either, and so cannot take locks anyway.
func (srv *server) needsScripts(ctx context.Context, c *cost) evidence.Scripting {
	ask := func(args ...any) (string, error) {
		b := srv.batch()
		cmd := b.ask(ctx, args...)
		if _, _, err := srv.send(ctx, c, b); err != nil {
			return "", err
		}
		return cmd.Text()
	}
	user, err := ask("acl", "whoami")
	if err != nil {
		return evidence.ScriptsUnsettled
	}
	verdict, err := ask("acl", "dryrun", user, "set", srv.Prefix+"x", "x")
	switch {
	case node.Classify(err) == node.Refused:
		// Redis before 7.0 has no ACL DRYRUN. There, a user who may run ACL WHOAMI is an administrator and is assumed
		// to be allowed SET, so the denial of scripts matters.
		return evidence.ScriptsDenied
	case err != nil:
		return evidence.ScriptsUnsettled
	case verdict != "OK" && refusesCommand(errors.New(verdict)):
		return evidence.ScriptsUnneeded
	default:
		return evidence.ScriptsDenied
	}
}
