// Package poll asks each server, keeps what it told, and has judged what is new. It knows
// keys, servers, time and budgets, and nothing of Redis or of what a token means.
//
// Each call of an [Inspector] is one plain loop: ask (inspection.go), judge and show
// (compose.go). What is only there for very many locks stands behind agenda.go.
//
// A Watch asks about all locks in each look while there are up to some thousand
// on a server. Of more it asks about those on screen ([Inspector.SetVisible]) and
// about the others in turn, as fast as Config.ScanBudget allows; first about
// those whose time has run out or on which the nodes disagree. Copy.SampledAt
// tells how old an answer is and Snapshot.Scan.Oldest how old the oldest. No lock
// counts as expired before the nodes said so.
//
// Where keys are so many that a scan within that budget takes several looks, the names
// of some hundred locks that are over are asked about in each look too, since many
// are taken again.
//
// A lock is judged anew when an answer tells something new about it, when time
// alone changes its state, a flag or which findings it has, and with each answer
// while it is on screen. Otherwise it stays in the snapshots as it was judged last:
// its Idle, the times of its answers and the figures in its Findings are of that
// moment, which is ten seconds before the last answer about it at most.
//
// A node is up as long as it answers. One that lets the time pass is asked once more
// before it counts as down, and one that comes back among very many locks is up with
// its first answers: until it was asked about a lock again its copy is AnswerPending,
// and until it was asked about all the Snapshot is not Complete.
package poll
