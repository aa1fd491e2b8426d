// Package lockcmd implements the commands that use the lock core: run, acquire, extend and
// unlock. The probe of dlock doctor uses its [Locker].
//
// link.go chooses the default timeout of these commands.
package lockcmd
