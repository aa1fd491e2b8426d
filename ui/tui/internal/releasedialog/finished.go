package releasedialog

// HasReleasedOne reports whether the dialog was opened for a single lock, and now says that it is released.
func (d *Dialog) HasReleasedOne() bool {
	r := d.release
	return r != nil && r.step == releaseDone && r.single() != nil && len(r.released.results) == 1
}
