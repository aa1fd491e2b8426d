package cli

import (
	"context"
	"slices"

	"dlock/inspect"
	"dlock/ui/document"
	"dlock/ui/holder"
	"dlock/ui/text"
	"dlock/ui/tui"
)

// How dlock release and the live view ask the holder command.

// askHolders runs the command, and keeps the answers for the audit lines of a release.
func (p *program) askHolders(ctx context.Context, audit *auditor, holds []holder.Hold) []holder.Answer {
	const mostSaid = 500 // bytes; cut after redacting, or half a secret would stay
	answers, secrets := p.settings.Holder.Ask(ctx, holds, p.now), p.redactor()
	for i, h := range holds {
		said := secrets.Redact(answers[i].Said)
		answers[i].Said = said[:min(len(said), mostSaid)]
		if ctx.Err() == nil {
			audit.heard(h, answers[i])
		}
	}
	return answers
}

// askingSource is the source of a live view with a holder command.
type askingSource struct {
	*audited
	program *program
}

func (s askingSource) AskHolders(ctx context.Context, holds []holder.Hold) []holder.Answer {
	return s.program.askHolders(ctx, s.audit, holds)
}

// withHolders makes a source a [tui.HolderAsker], if there is a command to ask.
func (p *program) withHolders(s *audited) tui.Source {
	if p.settings.Holder == nil {
		return s
	}
	return askingSource{s, p}
}

// checkHolders gives the planned attempts their answers. With mustBeGone it declines those
// whose holder is not known to be gone.
func (p *program) checkHolders(ctx context.Context, audit *auditor, attempts []attempt, mustBeGone bool) {
	if p.settings.Holder == nil {
		return
	}
	var asked []*attempt
	var holds []holder.Hold
	for i, a := range attempts {
		if planned(a) {
			asked, holds = append(asked, &attempts[i]), append(holds, holdOf(a))
		}
	}
	if !mustBeGone && !holder.Few(holds) {
		p.say("the holders of these locks were not asked about; --if-holder-gone does that")
		return
	}
	var answers []holder.Answer
	p.settings.Terminal.Offer(ctx, func() bool {
		answers = p.askHolders(ctx, audit, holds)
		return false
	})
	for i, a := range asked {
		if a.Holder = answers[i]; mustBeGone && a.Holder.State != holder.Gone {
			a.Outcome, a.Detail, a.ExitCode = document.NotReleased, string(a.Holder.Verdict())+": "+a.Holder.Said, exitNotThere
		}
	}
}

func holdOf(a attempt) holder.Hold {
	h := holder.Hold{ID: a.Before.ID, Owner: inspect.Owner{Token: a.Token}}
	if i := slices.IndexFunc(a.Before.Owners, func(o inspect.Owner) bool { return o.Token == a.Token }); i >= 0 {
		h.Owner = a.Before.Owners[i]
	}
	return h
}

// ofLiving reports whether an attempt would take a lock from a holder who still runs.
func ofLiving(a attempt) bool { return planned(a) && a.Holder.State == holder.Alive }

// holderLines are the answers about the holders who are to lose a lock, each once.
func (p *program) holderLines(attempts []attempt) (lines []text.Safe) {
	voice, now, told := p.look(p.stderr).Voice, p.now(), make(map[text.Safe]bool)
	for _, a := range attempts {
		if !planned(a) || a.Holder.State == "" {
			continue
		}
		if line := voice.Owner(holdOf(a).Owner) + ": " + a.Holder.Text(now); !told[line] {
			lines, told[line] = append(lines, line), true
		}
	}
	return lines
}
