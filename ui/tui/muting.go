package tui

import (
	"cmp"
	"slices"
	"strings"

	tea "github.com/charmbracelet/bubbletea"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/mute"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
)

// mutes are the groups that the user has muted from the screen.
type mutes struct {
	globs  []string // of the groups' patterns. A glob may match keys of other groups, so it is only a name.
	loaded []string // what Config.LoadMuted last returned
	// folds and stats say which patterns are folded into wider ones, in the list and in the statistics.
	folds, stats inspect.Groups
	series       func(inspect.Snapshot) inspect.Snapshot // nil after a change
}

func (m *mutes) load(load func() []string) {
	if load == nil {
		return
	}
	if globs := load(); !slices.Equal(globs, m.loaded) {
		m.globs = globs
		m.loaded = globs
		m.series = nil
	}
}

func (m *mutes) apply(s inspect.Snapshot, folds inspect.Groups) inspect.Snapshot {
	if !slices.Equal(folds, m.folds) {
		m.series = nil
	}
	m.folds = folds
	m.stats = s.Groups
	if len(m.globs) == 0 {
		return s
	}
	if m.series == nil {
		m.series = mute.Rule(m.covers).Series()
	}
	return m.series(s)
}

func (m *mutes) groupOf(key string) string {
	if g := cmp.Or(m.folds.Of(key), m.stats.Of(key)); g != nil {
		return g.Pattern
	}
	return dialect.GroupOf(key)
}

// patternsOf are the patterns whose mute covers a key: its group's, and its own from before that was folded.
func (m *mutes) patternsOf(key string) []string {
	return []string{m.groupOf(key), dialect.GroupOf(key)}
}

func (m *mutes) covers(key string) bool { return slices.ContainsFunc(m.patternsOf(key), m.has) }

func (m *mutes) has(pattern string) bool { return slices.Contains(m.globs, mute.GlobOf(pattern)) }

// selectedPatterns are the patterns whose mute covers the selected row, that of its group first.
func (a *App) selectedPatterns() []string {
	if g := a.locks.SelectedGroup(); g != nil && g.IsOfOneGroup() && a.view == viewLocks {
		return []string{g.Pattern}
	}
	if l := a.subject(); l != nil {
		return a.mutes.patternsOf(l.ID.Key)
	}
	return nil
}

func (a *App) noMute() text.Safe {
	switch {
	case a.selectedPatterns() == nil || a.inOverview():
		return "select a lock or a group first"
	case a.paused:
		return "the screen is paused; press Z to resume"
	case a.subject() != nil && a.subject().Muted && !a.selectedIsMuted():
		return "this lock is muted by --mute or the profile"
	}
	return ""
}

func (a *App) selectedIsMuted() bool { return slices.ContainsFunc(a.selectedPatterns(), a.mutes.has) }

func (a *App) toggleMute() cmd {
	patterns := a.selectedPatterns()
	globs := fn.Map(patterns, mute.GlobOf)
	name := words.Prose(patterns[0])
	a.locks.MovedAt = a.now // no choice for X, since the user may yet cancel
	if a.selectedIsMuted() {
		return a.setMutes(slices.DeleteFunc(slices.Clone(a.mutes.globs), func(glob string) bool {
			return slices.Contains(globs, glob)
		}), "unmuted "+name)
	}
	a.muteQuestion = &muteQuestion{deployment: a, pattern: patterns[0]}
	return nil
}

// muteQuestion is a mute that awaits confirmation. It names its group, since the selection can change meanwhile.
type muteQuestion struct {
	deployment *App
	pattern    string
}

// lasting is empty for a replay or a demo, which save nothing.
func (q *muteQuestion) lasting() text.Safe {
	return fn.OnlyIf(q.deployment.conf.SaveMuted != nil, ", also in later runs,")
}

func (q *muteQuestion) line(sc *screen.Context) string {
	lasting := fn.OnlyIf(q.lasting() != "", ", also in later runs")
	return sc.MessageLine(sc.Strong, "Mute "+words.Prose(q.pattern)+q.deployment.in()+lasting+"?")
}

// answerMute cancels on any key but y. I reverses the order in htop, so a second I must not confirm.
func (a *App) answerMute(k draw.Key) cmd {
	q := a.muteQuestion
	a.muteQuestion = nil
	if k.Paste || !strings.EqualFold(k.Name, "y") {
		return a.tell("nothing was muted")
	}
	a.chooseRow()
	globs := append(slices.Clip(q.deployment.mutes.globs), mute.GlobOf(q.pattern))
	return q.deployment.setMutes(globs, "press I to undo: muted unconfirmed alarms"+q.lasting()+" of "+words.Prose(q.pattern))
}

// mutedOnView returns the muted groups of all deployments on the screen, sorted. A glob appears once
// for each that mutes it.
func (a *App) mutedOnView() (globs []string) {
	for _, o := range a.onView() {
		globs = append(globs, o.mutes.globs...)
	}
	slices.Sort(globs)
	return globs
}

// unmuteBy undoes the mute of one glob, or of all, in the deployments on the screen.
func (a *App) unmuteBy(arg string) cmd {
	meant := func(glob string) bool { return arg == "" || glob == arg }
	all := a.mutedOnView()
	undone := len(all) - len(slices.DeleteFunc(all, meant))
	if undone == 0 {
		if arg == "" {
			return a.complain("no group is muted")
		}
		return a.complain(words.Prose(arg) + " is not muted")
	}
	var next []cmd
	for _, o := range a.onView() {
		if slices.ContainsFunc(o.mutes.globs, meant) {
			kept := slices.DeleteFunc(slices.Clone(o.mutes.globs), meant)
			next = append(next, o.setMutes(kept, "unmuted "+words.Plural(undone, "group", "groups")))
		}
	}
	return batch(next...)
}

func (a *App) setMutes(globs []string, message text.Safe) cmd {
	a.mutes.globs = globs
	a.mutes.series = nil
	a.tell(message)
	save := a.conf.SaveMuted
	return batch(a.fillLocks(), a.backend.guarded(func() tea.Msg {
		if save == nil {
			return nil
		}
		if err := save(globs); err != nil {
			return failed("the change lasts only for this session", err)
		}
		return nil
	}))
}
