// Package recipe recognises locks in etcd and ZooKeeper that follow no library's format. Most
// programs write their own, so the evidence is the key's name and whether it ends with a session.
package recipe

import (
	"slices"
	"strings"
	"unicode"

	"dlock/inspect/dialect"
)

// Kind returns [dialect.Mutex] or [dialect.Election] if the path of a key that ends with a
// session says so, and "" otherwise.
func Kind(path string) string {
	if !mayNameLock(path) {
		return ""
	}
	segments := strings.Split(strings.Trim(path, "/"), "/")
	last := len(segments) - 1
	// A member may have any name, such as pg-primary or lock-service.
	if last > 0 && slices.ContainsFunc(words(segments[last-1]), isRegistryWord) && len(words(segments[last])) > 1 {
		return ""
	}

	for n, segment := range slices.Backward(segments) {
		w := words(segment)
		endsInLeaderWord := n == last && len(w) > 0 && isLeaderWord(w[len(w)-1])
		switch {
		case slices.ContainsFunc(w, isLockWord):
			return dialect.Mutex
		case endsInLeaderWord, n >= last-1 && slices.ContainsFunc(w, isElectionWord):
			return dialect.Election
		case slices.ContainsFunc(w, isRegistryWord):
			return ""
		}
	}
	return ""
}

// MayBeLock reports whether a key that no session ends is named like a lock: jobs/lock or
// locks/job, but not lock_timeout.
func MayBeLock(path string) bool {
	if Kind(path) != dialect.Mutex {
		return false
	}
	segments := strings.Split(strings.Trim(path, "/"), "/")
	if slices.Contains(segments, "config") {
		return false
	}

	lastTwo := segments[max(0, len(segments)-2):]
	return slices.ContainsFunc(lastTwo, func(segment string) bool {
		w := words(segment)
		return len(w) > 0 && isLockWord(w[len(w)-1])
	})
}

// SaysLock reports whether one segment of a path has a word such as lock or mutex.
func SaysLock(segment string) bool { return slices.ContainsFunc(words(segment), isLockWord) }

// HasWord reports whether a name has one of the lower-case words.
func HasWord(name string, wanted ...string) bool {
	return slices.ContainsFunc(words(name), func(w string) bool { return slices.Contains(wanted, w) })
}

// Registry reports whether a path is named like a list of live members, whose nodes look like a lock's queue.
func Registry(path string) bool { return slices.ContainsFunc(words(path), isRegistryWord) }

// mayNameLock rules out most keys of a large store without splitting them.
func mayNameLock(path string) bool {
	lower := strings.ToLower(path)
	pieces := []string{"lock", "mutex", "semaphore", "leader", "elect", "master", "primary", "active", "controller"}
	return slices.ContainsFunc(pieces, func(piece string) bool { return strings.Contains(lower, piece) })
}

func isLockWord(w string) bool {
	w = strings.TrimSuffix(strings.TrimSuffix(w, "ing"), "s")
	switch w {
	case "lock", "zlock", "zklock", "mutex", "mutexe", "semaphore":
		return true
	}
	return strings.HasSuffix(w, "lock") && dialect.SaysLock(w)
}

func isLeaderWord(w string) bool {
	return slices.Contains([]string{"master", "primary", "active", "controller"}, w)
}

func isElectionWord(w string) bool {
	return slices.Contains([]string{"leader", "leaders", "leadership", "elect", "election", "elections", "elector"}, w)
}

func isRegistryWord(w string) bool {
	return slices.Contains([]string{
		"member", "members", "nodes", "instance", "instances", "services", "server", "servers", "workers", "brokers",
		"replicas", "peers", "endpoints", "providers", "consumers", "registry", "discovery", "heartbeat", "heartbeats",
	}, w)
}

// words splits a name at all but letters and at capitals, and returns the parts in lower case.
func words(name string) (out []string) {
	isSeparator := func(r rune) bool { return r > unicode.MaxASCII || !unicode.IsLetter(r) }
	for field := range strings.FieldsFuncSeq(name, isSeparator) {
		capital := func(i int) bool { return field[i] <= 'Z' }
		start := 0
		for i := 1; i < len(field); i++ {
			lowerCaseFollows := i+1 < len(field) && !capital(i+1)
			if capital(i) && (!capital(i-1) || lowerCaseFollows) {
				out = append(out, strings.ToLower(field[start:i]))
				start = i
			}
		}
		out = append(out, strings.ToLower(field[start:]))
	}
	return out
}
