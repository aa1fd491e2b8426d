package holds

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"
)

// Tests write a hold as "TOKEN START..END ENDING", in seconds, such as "A 0..5 released". The token 1 is a constant, and
// ? is one that is unknown. ~START is when the hold was first seen. @ADDR, read=LASTREAD and late=LATERELEASE may follow,
// as may ttl=TTL, first=FIRSTTOKEN and the words constant, new, renewed, enqueued and lingers.

func second(n float64) time.Time { return start.Add(time.Duration(n * float64(time.Second))) }

func parseSighting(t *testing.T, text string) (s Sighting) {
	t.Helper()
	timeOf := func(seconds string) time.Time {
		if seconds == "" {
			return time.Time{}
		}
		n, err := strconv.ParseFloat(seconds, 64)
		if err != nil {
			t.Fatalf("%q: %v", text, err)
		}
		return second(n)
	}
	fields := strings.Fields(text)
	span, unseen := strings.CutPrefix(fields[1], "~")
	from, to, _ := strings.Cut(span, "..")
	s.Hold = Hold{TokenHash: strings.Trim(fields[0], "?"), Constant: fields[0] == "1", Start: timeOf(from), End: timeOf(to), StartSeen: !unseen}
	for _, field := range fields[2:] {
		switch name, value, _ := strings.Cut(field, "="); {
		case name == "read":
			s.LastRead = timeOf(value)
		case name == "late":
			s.LateRelease = timeOf(value)
		case name == "ttl":
			s.TTL = timeOf(value).Sub(start)
		case name == "first":
			s.FirstTokenHash = value
		case name == "constant":
			s.Constant = true
		case name == "new":
			s.New = true
		case name == "renewed":
			s.Renewed = true
		case name == "enqueued":
			s.Enqueued = true
		case name == "lingers":
			s.Lingers = true
		case name[0] == '@':
			s.Addr = name[1:]
		default:
			s.Ending = Ending(name)
		}
	}
	return s
}

func parseHold(t *testing.T, text string) Hold {
	t.Helper()
	return parseSighting(t, text).Hold
}

// parseSeries reads holds that are separated by commas.
func parseSeries(t *testing.T, text string) (all []Sighting) {
	t.Helper()
	for _, one := range strings.FieldsFunc(text, func(r rune) bool { return r == ',' }) {
		all = append(all, parseSighting(t, one))
	}
	return all
}

func formatSeries(all ...Hold) string {
	seconds := func(at time.Time) string {
		if at.IsZero() {
			return ""
		}
		return fmt.Sprint(at.Sub(start).Seconds())
	}
	var texts []string
	for _, h := range all {
		span := seconds(h.Start) + ".." + seconds(h.End)
		if !h.StartSeen {
			span = "~" + span
		}
		text := strings.TrimSpace(fmt.Sprint(cmp.Or(h.TokenHash, "?"), " ", span, " ", h.Ending))
		if h.Addr != "" {
			text += " @" + h.Addr
		}
		texts = append(texts, text)
	}
	return strings.Join(texts, ", ")
}
