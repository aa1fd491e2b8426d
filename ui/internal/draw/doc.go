// Package draw has the building blocks of screens: lines of an exact width, panes, pages, scrolling
// lists, a table, timelines, a text field, themes and glyphs.
//
// It depends on neither locks nor bubbletea, and takes text only as [dlock/ui/internal/text.Safe], so that
// no bytes from a server reach the terminal unsanitised.
package draw
