// Package lockcmd implements the commands that use the lock core: run, acquire, extend and
// unlock. dlock doctor --probe uses its [Locker].
//
// link.go chooses the default timeout of these commands.
package lockcmd
