package settings

import (
	"slices"
	"strings"

	"dlock/inspect/dialect"
)

// Pasteable is [Settings.Repeated] for a command that must work as it is printed. Where a URL has a
// password, that command asks for it.
func (s *Settings) Pasteable() []string {
	options, asks, user := s.Repeated(), false, ""
	for i := 1; i < len(options); i++ {
		start, address, masked := strings.Cut(options[i], ":[hidden]@")
		if !masked || options[i-1] != "--node" {
			continue
		}
		asks = true
		if scheme, name, _ := strings.Cut(start, "://"); s.Store() == dialect.Redis {
			options[i], user = scheme+"://"+address, name
		} else {
			options[i] = start + "@" + address
		}
	}
	if user != "" && !slices.Contains(options, "--user") {
		options = append(options, "--user", user)
	}
	if asks && !slices.Contains(options, "--askpass") {
		options = append(options, "--askpass")
	}
	return options
}
