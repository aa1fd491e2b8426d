// Package tui is the live terminal interface: the locks, one lock in full,
// the nodes, the events, the findings and, over a demo,
// its workers; the command line; and the dialog that force-releases one lock or
// several. Over a [Recording] the same screens show the past.
// Its Go API is for dlock itself, and may change in any release.
//
// Data flows one way:
//
//	Source.Watch -> mailbox (one slot, newest wins) -> Send -> Update -> View
//
// and what a person wants flows back as commands, which are the only code
// here that does I/O besides that one goroutine. App is the only model the
// framework knows; the views are plain structs that are told their size and
// data and return lines. Time enters by message, so a screen is a function of
// state and can be compared with a file.
//
// This package routes messages and keys, and does the I/O. A key is one row in keytable.go,
// and a view one row in views.go. The views, the release dialog and the filter language are
// packages under internal. Package draw has the parts that screens are made of, and package
// words says what the commands say too: a lock, an owner, an event, a plan, an outcome.
//
// Every line is exactly as wide as the terminal and every screen exactly as
// high, at any size. Bytes from Redis become text.Safe before they come near
// a line. States are told by a word and the shape of a glyph; colour only
// repeats them.
//
// No package under internal imports the framework.
package tui
