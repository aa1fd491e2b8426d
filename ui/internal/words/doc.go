// Package words has the user-facing text for locks, holders, events, plans and outcomes, so that
// the commands, the report and the live view use the same words.
//
// It neither classifies nor draws: it takes values of package inspect and a time, and returns
// [text.Safe]. The caller chooses colours, columns and labels.
//
// Package lockdesc decides a lock's status, holder, age and TTL, and describe.go puts them into labelled
// lines. deployment.go has the summary of a deployment, and brief*.go the facts in the live view's panel.
// Text that only one command or view shows belongs in its own package.
package words
