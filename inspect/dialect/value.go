package dialect

import (
	"strings"
	"unicode"
)

// This file extracts the holder and a timestamp from a value in an application's own format.

type parsedValue struct {
	Holder
	meaning timeMeaning // of Holder.Since
}

// readValue parses a value of no known library. It runs for every such key, and allocates only for
// values with labels or a date.
func readValue(key, value string) parsedValue {
	value = unwrapped(value)
	if fields := labelledFields(value); fields != nil {
		return readFields(fields)
	}
	if strings.ContainsAny(value, `"{[`) || !legible(value) || scrambled(value) {
		return parsedValue{}
	}

	s := readParts(key, value)
	mayBeZone := s.Owner != "" && s.PID == 0 && !s.meaning.number
	if mayBeZone && OnlyTime(value) {
		s.Owner = "" // the name of a zone
	}
	return s
}

// unwrapped removes the JSON or PHP serialisation of a single string or number.
func unwrapped(value string) string {
	if n := len(value); n > 3 && value[1] == ':' && value[n-1] == ';' {
		switch value[0] {
		case 'b', 'i', 'd':
			return value[2 : n-1]
		case 's':
			_, value, _ = strings.Cut(value[2:n-1], ":")
		}
	}
	if n := len(value); n > 1 && value[0] == '"' && value[n-1] == '"' {
		return value[1 : n-1]
	}
	return value
}

// readParts reads a value such as "worker-7:<uuid>" or "ana::<time>". The name is what is
// left between times and random numbers.
func readParts(key, value string) (s parsedValue) {
	from := 0
	afterUUID := false
	ofName := false
	for at := 0; at < len(value); at++ {
		word := wordAt(value, at)
		n := uuidLength(value[at:])
		uuid := n > 0
		glued := at > 0 && (value[at-1] == '-' || value[at-1] == '_')
		if when, length, how := timeAt(value[at:]); !uuid && length > 0 {
			n = length
			ofName = ofName || glued
			// A time that is in the key too says what is locked. Of several times the last
			// cannot make the lock too old.
			if !strings.Contains(key, value[at:at+n]) && when.After(s.Since) {
				s.Since = when
				s.meaning = how
			}
		} else if !uuid && !glued && isRandomPart(value, at, word) {
			n = len(word)
		}
		if n == 0 {
			at += len(word)
			continue
		}

		s.name(key, value[from:at], uuid || afterUUID)
		at += n
		from = at
		afterUUID = uuid
	}

	if from > 0 {
		s.name(key, value[from:], afterUUID)
	} else if host, pid := process(value); pid != 0 && mayName(value) {
		s.Owner = value
		s.Host = host
		s.PID = pid
	}
	// host:pid:time and worker-time may also name a process for its whole lifetime.
	s.meaning.early = s.meaning.early || s.PID != 0 || ofName
	return s
}

// isRandomPart reports whether the word at an offset of a value is a random part of its own.
func isRandomPart(value string, at int, word string) bool {
	isContainerID := at == 0 && isHex(word, 12)
	if isContainerID || !byChance(word) {
		return false
	}
	return !strings.ContainsAny(value[:at], "+/") && endsPart(value, at+len(word))
}

// endsPart reports the end of a value, or a mark that no random token has inside.
func endsPart(value string, at int) bool {
	return at == len(value) || strings.IndexByte(" :|#@,;", value[at]) >= 0
}

// name makes a part of the value the owner, if it is the first that looks like a name. Beside a
// UUID nothing else needs to be random, so any letters qualify.
func (s *parsedValue) name(key, part string, besideUUID bool) {
	part = strings.Trim(part, " :/|#@_,;.-")
	if s.Owner != "" || !mayName(part) || containsWord(key, part) { // the lock's own name says nothing
		return
	}
	host, pid := process(part)
	isWordBesideUUID := besideUUID && strings.ContainsFunc(part, unicode.IsLetter)
	if pid != 0 || readsAsName(part) || isWordBesideUUID {
		s.Owner = part
		s.Host = host
		s.PID = pid
	}
}

// containsWord reports whether part occurs in key, and not inside a longer word.
func containsWord(key, part string) bool {
	before, after, ok := strings.Cut(key, part)
	if !ok {
		return false
	}
	startsWord := before == "" || !isAlnum(before[len(before)-1])
	return startsWord && wordAt(after, 0) == ""
}
