package tui

import "dlock/demo"

// The demo has all optional methods of a Lab. Outside a test, naming its type would add seconds to the build.
var (
	_ looker        = (*demo.Demo)(nil)
	_ checkedLab    = (*demo.Demo)(nil)
	_ saleLab       = (*demo.Demo)(nil)
	_ reproducer    = (*demo.Demo)(nil)
	_ slowMotionLab = (*demo.Demo)(nil)
)
