package dialect

import (
	"strconv"
	"strings"
)

// moodle is Moodle's session lock: "[pid 7] host:/path", as phpredis serializes it.
// Its values are not unique: a process may serve the same page again.
type moodle struct{ repeatingText }

func (moodle) Name() string { return "moodle-session" }

func (moodle) naming() Naming { return NamesProcess }

func (moodle) Patterns() []string { return []string{"*.lock"} }

func (moodle) Recognise(e Entry) (Decoded, bool) {
	if !strings.HasSuffix(e.Key, ".lock") {
		return Decoded{}, false
	}

	const mark = "[pid "
	head, rest, _ := strings.Cut(e.text(), mark)
	igbinary := strings.HasPrefix(head, "\x00\x00\x00\x02") && len(head) <= 7 // version, type, length
	if head != "" && !igbinary {
		var closed bool
		rest, closed = strings.CutSuffix(rest, `";`)
		if !closed || head != "s:"+strconv.Itoa(len(mark)+len(rest))+`:"` {
			return Decoded{}, false
		}
	}

	pid, rest, _ := strings.Cut(rest, "] ")
	host, request, _ := strings.Cut(rest, ":")
	h, ok := processOn(host, pid)
	if !ok || request == "" {
		return Decoded{}, false
	}

	h.Mode = forRequest(request)
	d := mutex(e, Certain, h)
	d.Habits.Careless = true
	return d, true
}
