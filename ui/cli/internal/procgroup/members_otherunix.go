//go:build unix && !linux && !darwin

package procgroup

// members finds nothing on this system, so only the group as a whole is tested.
func members(int) []member { return nil }
