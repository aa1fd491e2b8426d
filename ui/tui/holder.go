package tui

import (
	"context"
	"maps"
	"slices"
	"time"

	tea "github.com/charmbracelet/bubbletea"

	"dlock/inspect"
	"dlock/ui/internal/holder"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
)

// How the live view asks whether a holder is alive: by a key, and for the release dialog.

// HolderAsker is a [Source] that can find out whether holders still run.
type HolderAsker interface {
	// AskHolders returns an answer for each hold.
	AskHolders(ctx context.Context, holds []holder.Hold) []holder.Answer
}

type holdersAnsweredMsg struct {
	holderCheck *screen.Inquiry
	answers     map[screen.HoldID]holder.Answer
}

func (a *App) asksHolders() bool {
	_, can := a.backend.source.(HolderAsker)
	return can
}

// noHolderCheck is why the holder command cannot be run for the selected lock.
func (a *App) noHolderCheck() text.Safe {
	switch l := a.subject(); {
	case !a.asksHolders():
		return "set --holder-command to check holders"
	case l == nil:
		return a.noSubject()
	case l.State == inspect.Expired:
		return freeAtRefresh
	default:
		return fn.OnlyIf(len(l.Owners) == 0, "this lock's holder is unknown")
	}
}

// askHolder runs the holder command for the owners of the selected lock.
func (a *App) askHolder() cmd {
	unchosen := a.inOverview()
	a.chooseRow() // who asks about a row has chosen it
	if unchosen {
		return a.tell("selected the first lock; press i again to check its holder")
	}
	holds := slices.DeleteFunc(screen.HoldsOf(a.subject()), func(h holder.Hold) bool {
		return a.inquiries[screen.HoldIDOf(h)].Open()
	})
	if len(holds) == 0 {
		return nil
	}
	_, ask := a.checkHolders(holds)
	return ask
}

func (a *App) checkHolders(holds []holder.Hold) (*screen.Inquiry, cmd) {
	if a.inquiries == nil {
		a.inquiries = make(screen.Inquiries)
	}
	maps.DeleteFunc(a.inquiries, func(_ screen.HoldID, q *screen.Inquiry) bool {
		return a.now.Sub(q.Began) > time.Hour
	})
	ctx, stop := context.WithCancel(a.backend.ctx)
	q := &screen.Inquiry{Began: a.now, Stop: stop}
	asker := a.backend.source.(HolderAsker)
	for _, h := range holds {
		a.inquiries[screen.HoldIDOf(h)] = q
	}
	return q, a.backend.guarded(func() tea.Msg {
		defer stop()
		answers := make(map[screen.HoldID]holder.Answer)
		for i, answer := range asker.AskHolders(ctx, holds) {
			answers[screen.HoldIDOf(holds[i])] = answer
		}
		return holdersAnsweredMsg{q, answers}
	})
}

func (a *App) onHoldersAnswered(m holdersAnsweredMsg) {
	m.holderCheck.Answers = m.answers
	a.dialog.OnAnswers(m.holderCheck)
	l := a.subject()
	listHasNoPanel := a.view == viewLocks && !a.showsPanel()
	if l != nil && !a.asking() && listHasNoPanel {
		a.say(notice{text: words.Join("; ", fn.Map(a.screenContext().HolderFacts(l), screen.FactText)...)})
	}
}
