package inspect

import (
	"context"
	"errors"
	"strings"
	"sync"

	"dlock/lockcore/node"
)

// scripting is whether the user of a node may run scripts there, by which dlock's locks
// are taken, renewed and released.
type scripting int

const (
	scriptsRun       scripting = iota // or it is not known
	scriptsMissing                    // nobody can: the server lacks the commands
	scriptsDenied                     // this user may not, who could take locks otherwise
	scriptsUnneeded                   // this user may not, and takes no locks
	scriptsUnsettled                  // this user may not, and does not tell what else
)

// Scripting finds out where the user of the nodes may run no scripts, so that no lock
// can be taken there. Looks do not ask for it: who only looks needs none, and a refusal
// stands in the server's log. Those servers of the target are asked that answered. No
// script is run for it, and nothing written.
func (i *Inspector) Scripting(ctx context.Context, t Target) []NodeFinding {
	found := make([]scripting, len(t.Nodes))
	var asked sync.WaitGroup
	for n, node := range t.Nodes {
		if server, ok := i.deployment.Layout().Named(node.Name).(Scripter); ok && node.Up() {
			asked.Go(func() { found[n] = server.Scripting(ctx) })
		}
	}
	asked.Wait()
	where := make(map[scripting][]string)
	for n, node := range t.Nodes {
		where[found[n]] = append(where[found[n]], node.Name)
	}
	return scriptingFindings(where)
}

// scriptingFindings says what it means that scripts are as they are on these nodes.
func scriptingFindings(where map[scripting][]string) []NodeFinding {
	var out []NodeFinding
	add := func(what scripting, severity Severity, one, many, text, advice string) {
		if names := where[what]; len(names) > 0 {
			f := Finding{ID: "no-scripts", Severity: severity, Text: list(names) + " " + plural(len(names), one, many) + " " + text, Advice: advice}
			out = append(out, NodeFinding{f, names})
		}
	}
	add(scriptsMissing, High, "lacks", "lack", "EVAL or EVALSHA: no lock can be taken, renewed or released there, by anybody.",
		"Take the rename-command lines for them out of the server's configuration, or keep locks on another server.")
	add(scriptsDenied, High, "does", "do", "not permit this user to run scripts: no lock can be taken, renewed or released there as this user.",
		"Allow the user EVAL and EVALSHA.")
	add(scriptsUnsettled, Low, "does", "do", "not permit this user to run scripts: no lock can be taken, renewed or released there as this user.",
		"That is right for a user who only looks; one who locks needs EVAL and EVALSHA.")
	return out
}

func (p *probe) Scripting(ctx context.Context) scripting {
	b, c := p.batch(), cost{}
	// Neither can be run: servers tell first whether the command is there and permitted.
	cmds := []interface{ Err() error }{b.ask(ctx, "eval", "", -1), b.ask(ctx, "evalsha", node.UnknownScript, -1)}
	if _, _, err := p.send(ctx, &c, b); err != nil {
		return scriptsRun
	}
	denied := false
	for _, cmd := range cmds {
		switch err := cmd.Err(); node.Classify(err) {
		case node.Forbidden:
			denied = true
		case node.Refused:
			if strings.Contains(err.Error(), "unknown command") {
				return scriptsMissing
			}
		}
	}
	if !denied {
		return scriptsRun
	}
	return p.needsScripts(ctx, &c)
}

// needsScripts tells of a user who may run no scripts whether that is a fault: whether
// the user may write a lock's key otherwise.
func (p *probe) needsScripts(ctx context.Context, c *cost) scripting {
	ask := func(args ...any) (string, error) {
		b := p.batch()
		cmd := b.ask(ctx, args...)
		if _, _, err := p.send(ctx, c, b); err != nil {
			return "", err
		}
		return cmd.Text()
	}
	user, err := ask("acl", "whoami")
	if err != nil {
		return scriptsUnsettled
	}
	verdict, err := ask("acl", "dryrun", user, "set", p.Prefix+"x", "x")
	switch {
	case node.Classify(err) == node.Refused:
		// A server before 7.0, which has no DRYRUN. There a user who may use ACL is an
		// administrator.
		return scriptsDenied
	case err != nil:
		return scriptsUnsettled
	case verdict != "OK" && refusesCommand(errors.New(verdict)):
		return scriptsUnneeded
	default:
		return scriptsDenied
	}
}
