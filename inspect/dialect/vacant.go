package dialect

// Vacant reports whether an entry is what a library leaves of a lock that anybody can
// take. Such a key is data until it is locked again, so no dialect recognises it.
func Vacant(library string, e Entry) bool {
	d, _ := ByName(library)
	v, ok := d.(interface{ vacant(Entry) bool })
	return ok && v.vacant(e)
}

// KeepsKey reports a library whose key stays after a release, and must stay. Nobody is
// to be told that such a key is deleted.
func KeepsKey(library string) bool {
	return library == magento{}.Name() || library == gocraft{}.Name()
}
