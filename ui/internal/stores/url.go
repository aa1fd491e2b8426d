package stores

import (
	"regexp"
	"strings"

	"dlock/inspect/dialect"
)

// IsURL reports whether an argument is the URL of a store that dlock reads. Keys may be other URLs.
func IsURL(arg string) bool {
	scheme, _, isURL := strings.Cut(strings.ToLower(arg), "://")
	return isURL && (regexp.MustCompile(`^(redis|valkey)s?([+-]\w+)?$`).MatchString(scheme) || ForScheme(scheme) != dialect.Redis)
}
