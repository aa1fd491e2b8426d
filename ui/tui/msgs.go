package tui

import (
	"time"

	"dlock/demo"
	"dlock/inspect"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/playback"
	"dlock/ui/internal/text"
	"dlock/ui/tui/internal/lockview"
)

// The messages App understands, besides the framework's size message. Answers
// carry the number of their request.

// timed is a message with the moment it was made, so that nothing in App reads a
// clock. Keys carry their moment themselves.
type timed struct {
	msg any
	at  time.Time
}

// keyPressedMsg is a key press, or a paste.
type keyPressedMsg struct{ key draw.Key }

// keysPressedMsg is several key presses that came in one piece, in order.
type keysPressedMsg struct{ keys []draw.Key }

// wheelMsg is a turn of the mouse wheel, in rows; clickMsg a press at a cell.
type wheelMsg struct{ rows int }

type clickMsg struct{ x, y int }

// tickedMsg is the tick that makes countdowns move. A tick of an older
// generation is ignored, so that there is never more than one train of them.
type tickedMsg struct{ gen int }

// snapshotArrivedMsg brings the newest snapshot.
type snapshotArrivedMsg struct{ snap inspect.Snapshot }

// watchEndedMsg says that the stream of snapshots broke off.
type watchEndedMsg struct{ err error }

// labPolledMsg brings the demo's state.
type labPolledMsg struct{ status demo.Status }

// labChangedMsg says that a change of way or scenario is over; said is the message that tells how.
type labChangedMsg struct {
	status demo.Status
	said   any
}

// tourPolledMsg brings the tour's state; tourDoneMsg says that a step is over.
type tourPolledMsg struct{ status demo.TourStatus }

type tourDoneMsg struct{ step int }

// arrangedMsg brings the rows of the list of locks, where there are so many
// that they were put in order outside the loop.
type arrangedMsg struct{ arranged lockview.Arranged }

// loadedMsg brings the rows of another view, where they were loaded outside
// the loop.
type loadedMsg struct{ take func() }

// positionMsg tells where the player of a recording stands. said is for the
// message line, if it is not empty.
type positionMsg struct {
	position playback.Position
	said     text.Safe
}

// ticket tells which request of which dialog is answered: an answer that comes
// late must not be taken for that of the next dialog.
type ticket struct{ dialog, id int }

// lockReadMsg answers a fresh read of a release dialog.
type lockReadMsg struct {
	ticket
	snap    inspect.Snapshot
	err     error
	guard   *inspect.Guard                               // if one began before the read
	written map[*inspect.Guard]map[string]inspect.Change // of the guards that were queried after it
}

// releasedMsg answers an execution, or a dry run, of a release dialog.
type releasedMsg struct {
	ticket
	result   inspect.Result
	auditErr error
	saved    text.Safe // what became of the copy, "" if none was needed
}

// noticedMsg is a sentence for the message line.
type noticedMsg struct{ notice notice }

// suspendAskedMsg says that a signal asks the program to stop.
type suspendAskedMsg struct{}

// continuedMsg says that the program was stopped without being asked and goes
// on; others may have written to the terminal meanwhile.
type continuedMsg struct{}

// resumedMsg says that the terminal was given away and is ours again. err is
// why the program did not stop, if it should have.
type resumedMsg struct {
	err error
	// stoppedFor is unknown after SIGSTOP, of which a process gets no notice.
	stoppedFor inspect.Maybe[time.Duration]
}
