// Package draw has the parts that screens are made of: lines of an exact width, panes,
// pages, scrolling lists, one table, lanes of time, a text field, themes and glyphs.
//
// The package knows nothing of locks or of the framework, and shows text only as
// [dlock/ui/text.Safe], so that no bytes of a server reach a terminal uncleaned.
package draw
