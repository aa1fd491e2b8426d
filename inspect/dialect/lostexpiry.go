package dialect

// LostExpiry says in a sentence how a library's lock comes to have no expiry, and what to
// do then; "" where nothing in particular is known.
func LostExpiry(library string) string {
	d, _ := ByName(library)
	if l, ok := d.(interface{ lostExpiry() string }); ok {
		return l.lostExpiry()
	}
	return ""
}
