// Package releasecmd implements dlock release: it plans an attempt for each token, checks the
// conditions, prompts, sends the plans and prints the results.
//
// The rules are in package release, which the live view uses too. In this package:
//
//   - pass.go releases the proven locks first, and takes the rest to another pass.
//   - attempt.go and limits.go keep a long list small, and refuse one that is too long.
//   - entry.go releases one entry of a key in an unknown format.
//   - saved.go saves a key that may be data before it is released.
package releasecmd
