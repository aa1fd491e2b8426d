//go:build !linux

package procgroup

// ReapOrphans does nothing, since this program adopts orphans only on Linux.
func ReapOrphans() (stop func()) { return func() {} }
