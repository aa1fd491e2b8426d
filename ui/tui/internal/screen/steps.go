package screen

import (
	"strings"

	"dlock/inspect"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// TokenWord is "token", or "value" if the key may be data or its value is masked or short.
func TokenWord(l *inspect.Lock, token string) text.Safe {
	return lockdesc.ClientOf(l, &inspect.Owner{Token: token}).Noun()
}

// AddSteps adds the commands of a plan after a label, with their nodes if there are several.
func (sc *Context) AddSteps(p *draw.Page, label text.Safe, plan *inspect.Plan) {
	add := func(st draw.Style, s text.Safe) {
		p.Styled(st, label, s)
		label = ""
	}
	for _, g := range words.Steps(plan) {
		if g.LeftAlone != "" {
			add(sc.Dim, words.Listed(g.Nodes)+": "+g.LeftAlone)
			continue
		}
		if len(plan.Steps) > 1 {
			add(sc.Strong, words.Listed(g.Nodes)+":")
		}
		add(sc.Plain, commandText(g.Command))
	}
}

// commandText is a command with a placeholder for its script. A very long key truncates it.
func commandText(command string) text.Safe {
	const most = 4096
	command = words.WithoutScript(command, "script")
	if len(command) <= most {
		return text.Escaped(command)
	}
	return text.Escaped(strings.ToValidUTF8(command[:most], "")) + " (" + text.Count(len(command)-most) + " more bytes)"
}
