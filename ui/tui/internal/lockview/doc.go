// Package lockview is the table of locks, with the panel about the selected row.
//
// Start with [Arrangement.Arrange], which turns a snapshot into rows and can run outside the event loop.
// [View.SetRows] takes the result, and [View.Render] draws it. Many rules here only keep rows and columns from moving
// with each refresh.
//
// # Files
//
// The name of a file begins with its topic:
//
//   - view: the [View] and its screen, also for an empty table, several deployments and the demo's extras.
//   - order: filtering and sorting. order_default.go has the order by severity, and order_problems.go takes its
//     problems and suspects from package diagnosis.
//   - groups: which locks share one row, and what that row counts.
//   - rows: the rows of free locks, missing leaders and locks without a quorum, and those that fill free lines.
//   - columns: the columns and their cells. columns_fit.go decides which of them have room.
//   - panel: the text below or beside the table, about the selected row or the whole deployment.
//   - lanes: the timelines of recent holds, below the last row.
//
// A test that spans files begins with scenario.
//
// # Terms
//
//   - A group is the keys that differ only in IDs, such as order:*. It is folded if its healthy locks share one row.
//   - A problem is a lock whose status needs action. A suspect is a lock that may be stuck, without enough evidence.
//   - The default order is the order by severity: problems, then suspects, then healthy locks.
//   - An ended lock is one that is now free. Its row may stay for a while.
//   - A trace watches the clients' commands with MONITOR. Polling only reads the keys at each refresh.
//   - A lane is a one-line timeline of the recent holds of a lock or a group.
//   - A case is a lock that dlock why would list, as a problem or as a suspect.
//   - A quiet suspect is a long hold without another sign of trouble, such as that of a leader.
//   - A quiet group has many long-lived keys that may well be data. Its row comes last.
//   - A spare row shows a lock of a folded or quiet group in a line that would otherwise be empty.
//   - The narrator is the demo, which supplies its own panel and lanes.
//   - A possible lock is a key that may be a lock or plain data. Any other lock is certain.
//   - A leak is a set of locks in one group that their holders seem never to release.
//   - A lock is degraded if exactly a quorum of nodes stores its token, although another node could vote too.
//   - A sparse column, WAITERS or REFUSED, may be empty in most rows. Widths are counted in terminal cells.
//   - The header is the status area at the top of the screen, above the table.
//   - A brief is the text of the panel. It has a headline (head), facts, and an action, which is advice on what to do.
//     Each of these is a label, such as "holder" or a status word, followed by a sentence.
//   - The summary is the panel about the whole deployment. It is calm if it has no warning or alarm.
package lockview
