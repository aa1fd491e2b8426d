package releasedialog

// longList is the number of locks above which drawing the dialog for each result would slow the release down.
const longList = 200

// SendsLongList reports whether the dialog gets so many results that it is better drawn once per tick.
func (d *Dialog) SendsLongList() bool {
	if d.undo != nil {
		return len(d.undo.items) > longList
	}
	return d.release != nil && d.release.step == releaseSending && len(d.release.items) > longList
}
