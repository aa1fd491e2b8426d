//go:build unix && !linux && !darwin

package procgroup

// members finds nothing on this system, so only the group as a whole is tested.
func members(int) []member { return nil }

// processes finds nothing on this system.
func processes() []procStat { return nil }

func (*workPipe) isHeldBy(int) bool { return false }
