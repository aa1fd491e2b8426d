// Package lockcmd implements the commands that use the lock core: run, acquire, extend and
// unlock. dlock doctor --probe uses its [Locker].
//
// link.go chooses the default timeout of these commands. maskedname.go keeps a masked name from becoming a new lock.
package lockcmd
