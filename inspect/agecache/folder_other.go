//go:build !unix

package agecache

// WritableDir returns usual. On Windows, a user's temporary folder is inside that one, so it is no alternative.
func WritableDir(usual string, _ ...string) string { return usual }
