//go:build unix && !linux && !darwin

package procgroup

// members finds nothing on this system, so only the group as a whole is tested.
func members(int) []member { return nil }

// relatives finds nothing on this system, so only the group and the pipe show work.
func relatives() []procStat { return nil }

func readStat(int) (procStat, bool) { return procStat{}, false }

func environmentOf(int) []string { return nil }

func (*workPipe) useBy(int) pipeUse { return mayHoldPipe }
