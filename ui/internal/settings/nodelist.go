package settings

import (
	"regexp"
	"slices"
	"strings"
	"sync"

	"dlock/lockcore/node"
)

// splitAll takes lists of URLs apart. An empty list stays as a URL that is refused, since
// a node less would change the quorum.
func splitAll(lists []string) (urls []string) {
	for _, list := range lists {
		parts := splitList(list)
		if len(parts) == 0 {
			parts = []string{""}
		}
		last := len(parts) - 1
		urls = append(urls, parts[:last]...)
		urls = append(urls, withoutFinalSeparator(parts[last])...)
	}
	return urls
}

func splitList(list string) (urls []string) {
	for _, part := range node.Split(list) {
		urls = append(urls, splitAddresses(part)...)
	}
	return urls
}

// withoutFinalSeparator returns the Redis nodes before a final comma or semicolon. Any other text stays
// whole, since the URL of another store may end in a password.
//
// Only one separator is dropped, since each may stand before an empty variable.
// With one node missing, a majority still overlaps each majority of the full list.
func withoutFinalSeparator(text string) []string {
	if !strings.HasSuffix(text, ",") && !strings.HasSuffix(text, ";") {
		return []string{text}
	}
	rest := strings.TrimSpace(text[:len(text)-1])
	urls := splitList(rest)
	lacksHost := strings.HasSuffix(rest, "://") || strings.HasSuffix(rest, "@") // it would mean this machine
	if len(urls) == 0 || lacksHost || slices.ContainsFunc(urls, isNoRedisURL) {
		return []string{text}
	}
	return urls
}

// splitAddresses takes host:port,host:port apart, also with semicolons. Any other text stays whole:
// these characters may also be in a password, or between the hosts of one URL.
func splitAddresses(list string) (addresses []string) {
	for part := range strings.SplitSeq(strings.ReplaceAll(list, ";", ","), ",") {
		words := strings.Fields(part)
		if len(words) == 0 || slices.ContainsFunc(words, isNoAddress) {
			return []string{list}
		}
		addresses = append(addresses, words...)
	}
	return addresses
}

// isNoAddress takes any number for a port, so that the error is about that node's port and not about the list.
func isNoAddress(word string) bool {
	withValidPort := portNumber().ReplaceAllString(word, ":6379")
	return isNoRedisURL(withValidPort) || strings.Contains(word, "://")
}

var portNumber = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`:\d+(/\d+)?$`) })

func isNoRedisURL(text string) bool {
	_, err := node.ParseURL(text)
	return err != nil
}
