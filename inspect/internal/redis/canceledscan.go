package redis

import "slices"

// Found returns the locks that the last request has found, also if it was canceled.
func (s *scanState) Found() []string {
	// Find.Sort may have removed names from the buffer, which leaves empty ones.
	return slices.DeleteFunc(slices.Clone(s.found), func(name string) bool { return name == "" })
}
