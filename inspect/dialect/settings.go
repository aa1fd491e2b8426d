package dialect

import (
	"strings"
	"time"
)

// Settings has a library's own names for what advice refers to. A name is "" if the library has
// no such setting, or if it is not known.
type Settings struct {
	// Library is the name of the library that has them.
	Library string
	// TTL sets the TTL of a lock. RenewedTTL replaces it for a lock that the library renews.
	TTL, RenewedTTL string
	// DefaultRenewedTTL tells such a lock from one with a TTL of its own, before its first renewal.
	DefaultRenewedTTL time.Duration
	// Renew says how to have a lock renewed, as a clause in the imperative. It is "" if the library
	// always renews its locks, or never does.
	Renew string
	// ForceRelease is the call that removes any holder's lock.
	ForceRelease string
}

// configurable is a library whose settings are known. They may depend on the kind of lock, which the key shows.
type configurable interface{ settings(key string) Settings }

// SettingsOf returns the settings of a library for a key. They are zero if they are not known.
func SettingsOf(library, key string) Settings {
	first, second, ambiguous := strings.Cut(library, "/")
	d, _ := ByName(first)
	c, ok := d.(configurable)
	if !ok {
		return Settings{}
	}
	s := c.settings(key)
	if s.TTL == "" || ambiguous && SettingsOf(second, key).TTL != s.TTL {
		return Settings{}
	}
	s.Library = library
	return s
}

// SendersOf returns the libraries that send the script with a SHA-1, if it is one of the [Fingerprints].
func SendersOf(sha1 string) []string {
	for _, f := range fingerprints {
		if f.SHA1 == sha1 {
			return append([]string(nil), f.Libraries...)
		}
	}
	return nil
}
