// Package release decides what a force-release may send. The prompt of dlock release and the dialog of the live view
// keep only input and rendering, and no other code changes what a plan compares. It has no I/O, clock or text.
// Its Go API is for dlock itself, and may change in any release.
//
// A front end checks each lock against the [Conditions], and gathers the evidence that is missing with
// a [Watch]. It gives its reads to a [Hold], asks about the holds that [Next] returns, sends the plans
// of [Confirm], and passes the results to [Hold.Reopen]. Then:
//
//   - Only a hold that was shown and meets the conditions is sent.
//   - No question covers both unchanged holds and holds that may be in use.
//   - A plan compares less only after a confirmation that named the change, and never contrary to a condition.
//
// Package policy says which kinds of key may be deleted at all.
//
// runningowner.go keeps the new holds of a restarted holder out of a release, and ownertrace.go finds
// that holder in a trace. watchguards.go separates busy keys from their neighbours, youth.go says which look
// young, and omissions.go ranks the locks that a list leaves out.
// shortfall.go says what those lack that look old enough.
package release
