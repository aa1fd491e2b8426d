package cmdutil

import (
	"net"
	"net/netip"
	"regexp"
	"strconv"
)

// MayBeHosts reports whether an argument is a list of host:port. A port has at least four digits,
// unlike most IDs in keys.
func MayBeHosts(arg string) bool {
	return regexp.MustCompile(`^(([\w.-]+|\[[[:xdigit:]:.]+\]):\d{4,5}(/\d+)?(,|$))+$`).MatchString(arg)
}

// IsAddress reports whether an argument is a host:port that is unlikely to be a key.
func IsAddress(arg string) bool {
	host, port, err := net.SplitHostPort(arg)
	if err != nil {
		return false
	}
	if IsLocalOrIP(host) && IsPort(port) {
		return true
	}
	return port == "6379" && MayBeHosts(arg)
}

// IsLocalOrIP reports whether a host is localhost or an IP address.
func IsLocalOrIP(host string) bool {
	_, err := netip.ParseAddr(host)
	return err == nil || host == "localhost"
}

// IsPort reports whether s is a port's number.
func IsPort(s string) bool {
	_, err := strconv.ParseUint(s, 10, 16)
	return err == nil
}
