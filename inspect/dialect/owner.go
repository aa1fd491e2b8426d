package dialect

import (
	"net/netip"
	"strconv"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"
)

// splitOwner takes host:pid apart. The host may have colons of its own; a
// label that does not end in a number is neither.
func splitOwner(owner string) (host string, pid int) {
	at := strings.LastIndexByte(owner, ':')
	if at <= 0 {
		return "", 0
	}
	digits := owner[at+1:]
	n, err := strconv.ParseUint(digits, 10, 31)
	if err != nil || n == 0 {
		return "", 0
	}
	return owner[:at], int(n)
}

// process finds host and process in a name that an application has put together:
// host:pid, host|pid, host-pid, or pid@host as Java has it.
func process(name string) (host string, pid int) {
	const pidMost = 1 << 22 // Linux has none beyond
	if first, rest, ok := strings.Cut(name, "@"); ok {
		rest, _, _ = strings.Cut(rest, ":")
		if pid, ok := pidOf(first); ok && pid <= pidMost && mayBeHost(rest) {
			return rest, pid
		}
	}
	const marks = ":|/#"
	at, digits := strings.IndexAny(name, marks), ""
	if at > 0 {
		digits = name[at+1:]
		if end := strings.IndexAny(digits, marks); end >= 0 {
			digits = digits[:end]
		}
	} else if at = strings.LastIndexAny(name, "-_"); at > 0 && len(name)-at > 3 {
		// A short number counts machines, as in web-12 and ip-10-0-3-117.
		if digits = name[at+1:]; len(digits) == 3 && strings.Count(name, "-") > 3 {
			return "", 0
		}
	}
	if pid, ok := pidOf(digits); ok && pid <= pidMost && mayBeHost(name[:at]) {
		return name[:at], pid
	}
	return "", 0
}

// mayBeHost reports a machine's name, an IPv4 address or a container's id.
func mayBeHost(s string) bool {
	if strings.Count(s, ".") == 3 && isDigit(s[0]) {
		_, err := netip.ParseAddr(s)
		return err == nil
	}
	return isHex(s, 12) || readsAsName(s) && !strings.Contains(s, " ") && !noHosts.has(s)
}

// vocabulary is a set of short words in lower case, built on first use.
type vocabulary func() map[string]bool

func vocabularyOf(list string) vocabulary {
	return sync.OnceValue(func() map[string]bool {
		v := make(map[string]bool)
		for word := range strings.FieldsSeq(list) {
			v[word] = true
		}
		return v
	})
}

// has takes lockedAt, locked_at and LOCKED-AT for the same word.
func (v vocabulary) has(word string) bool {
	var room [24]byte
	if len(word) > len(room) || strings.HasPrefix(word, "-") {
		return false
	}
	folded := room[:0]
	for i := range len(word) {
		if c := word[i]; isLetter(c) {
			folded = append(folded, c|0x20)
		} else if c != '_' && c != '-' && c != ' ' {
			folded = append(folded, c)
		}
	}
	return v()[string(folded)]
}

var (
	// fillers are written because a key needs some value.
	fillers = vocabularyOf(`true false yes no on off ok null nil none undefined lock locked locking islocked lockvalue
		mutex lease held taken acquired busy active running processing pending started working inprogress inuse
		added reserved claimed done exclusive shared value dummy id token uuid`)
	// noHosts are things whose number is no process of a host.
	noHosts = vocabularyOf("user order job task request req session thread worker client account item run tx pid process")
)

// Filler reports a value that says only that the lock is taken, such as 1, true or
// locked, also as JSON, PHP or Python's pickle write it. Everybody writes the same.
func Filler(value string) bool {
	const pickleMost = 16 // bytes of a pickled truth value or small number
	if len(value) <= pickleMost && strings.HasPrefix(value, "\x80") && strings.HasSuffix(value, ".") {
		return true
	}
	value = unwrapped(value)
	return value == "0" || value == "1" || value == "-1" || fillers.has(value)
}

// Chosen is the name that a token is as a whole, such as "alice"; "" for a number, a time, a
// filler and what was made at random. Data has such words too, so they name the holder
// of a lock but are no sign that a key is a lock.
func Chosen(token string) string {
	if _, masked := Masked(token); masked || IsHashToken(token) {
		return ""
	}
	if name := unwrapped(token); readsAsName(name) && !OnlyTime(name) && !scrambled(name) {
		return name
	}
	return ""
}

// ownerMost is the length of the longest name, in bytes: a host's with a process.
const ownerMost = 264

// legible reports printable text in any script.
func legible(s string) bool {
	return utf8.ValidString(s) && !strings.ContainsFunc(s, func(r rune) bool { return !unicode.IsPrint(r) })
}

// mayName reports text that can stand for somebody, where the value's form says so.
func mayName(s string) bool {
	return s != "" && len(s) <= ownerMost && !strings.ContainsAny(s, `"{}[]<>=`) && legible(s) && !fillers.has(s)
}

// readsAsName reports text with a word that a person has chosen, and without a word
// that only chance makes.
func readsAsName(s string) bool {
	found := false
	for at := 0; at < len(s); at++ {
		if uuidLength(s[at:]) > 0 {
			return false
		}
		word := wordAt(s, at)
		if byChance(word) {
			return false
		}
		found = found || spoken(word)
		at += len(word)
	}
	return found && mayName(s)
}

// wordAt is the letters of any script and the digits that begin there.
func wordAt(s string, at int) string {
	end := at
	for end < len(s) && (isAlnum(s[end]) || s[end] >= utf8.RuneSelf) {
		end++
	}
	return s[at:end]
}

// turnsIn counts how often a word goes from letters to digits or back, and from a small
// letter to a capital.
func turnsIn(word string) (digits, capitals int) {
	for i := 1; i < len(word); i++ {
		switch a, b := word[i-1], word[i]; {
		case isDigit(a) != isDigit(b):
			digits++
		case 'a' <= a && a <= 'z' && 'A' <= b && b <= 'Z':
			capitals++
		}
	}
	return digits, capitals
}

// spoken reports a word such as web, priweb102 or k8s.
func spoken(word string) bool {
	digits, _ := turnsIn(word)
	return len(word) > 1 && !isDigit(word[0]) && (digits < 2 || digits == 2 && len(word) < 8) && (len(word) < 8 || !isHex(word, len(word)))
}

// byChance reports a word that seems made at random. The parts of a pod's name, of up to
// ten characters, do not count.
func byChance(word string) bool {
	digits, capitals := turnsIn(word)
	return len(word) > 10 && digits > 2 || len(word) > 15 && isDigit(word[0]) || capitals > 1 && len(word) < 4*(capitals+digits)
}

func isSmall(c byte) bool { return 'a' <= c && c <= 'z' }

// uuidLength is the length of the UUID with which a text begins, with dashes or without
// and in either case; 0 for none.
func uuidLength(s string) int {
	if isUUID(s) {
		return len(s) // the usual token
	}
	n := 32
	if len(s) > 8 && s[8] == '-' {
		n = 36
	}
	if len(s) < n || len(s) > n && isAlnum(s[n]) {
		return 0
	}
	for i := range n {
		dash := n == 36 && (i == 8 || i == 13 || i == 18 || i == 23)
		if c := s[i]; dash != (c == '-') || !dash && !isHexDigit(c) && (c < 'A' || c > 'F') {
			return 0
		}
	}
	return n
}
