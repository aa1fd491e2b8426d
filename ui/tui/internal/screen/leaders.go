package screen

import (
	"dlock/ui/internal/draw"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
)

// addMissingLeaders names a missing leader in the header, since it may have no row and the panel may be about a lock.
// It is shorter where the problem counts need the room.
func (sc *Context) addMissingLeaders(l *draw.Line) {
	missing := words.MissingLeaders(sc.Snap)
	if len(missing) == 0 {
		return
	}
	room := sc.bannerRoom(l)
	first := missing[0]
	name := text.Name(first.Glob) + fn.OnlyIf(len(missing) > 1, " +"+text.Count(len(missing)-1))
	length := fn.OnlyIf(first.MissingIsMinimum, sc.Glyph.AtLeast) + text.Steady(first.MissingFor(sc.Snap.At))

	if !first.IsProblem(sc.Snap.At) {
		note := Fitting(room, "no leader for "+length+": "+name, "no leader: "+name, "no leader")
		l.Add(sc.Plain, fn.OnlyIf(note != "", "  "+note))
		return
	}
	banner := Fitting(room, words.NoLeader+" for "+length+": "+name, words.NoLeader+": "+name)
	if banner == "" {
		banner = words.NoLeader
	}
	l.Add(sc.Plain, " ").Add(sc.Warn, " "+banner+" ")
}
