package record

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"math"
	"strconv"
	"strings"
	"sync"
)

// errLine is why a line is not taken: what it holds is not what the format says.
var errLine = errors.New("a line of the recording is damaged")

// scanner reads JSON that has the shape one expects. The first thing that is
// otherwise ends the reading: from then on nothing is found any more, and err
// says so.
type scanner struct {
	b   []byte
	at  int
	err error
}

func (s *scanner) fail() {
	if s.err == nil {
		s.err = errLine
	}
	s.at = len(s.b)
}

// peek returns the next byte that is no white space, 0 at the end.
func (s *scanner) peek() byte {
	for s.at < len(s.b) {
		switch c := s.b[s.at]; c {
		case ' ', '\t', '\r', '\n':
			s.at++
		default:
			return c
		}
	}
	return 0
}

func (s *scanner) eat(c byte) bool {
	if s.peek() != c {
		return false
	}
	s.at++
	return true
}

func (s *scanner) need(c byte) {
	if !s.eat(c) {
		s.fail()
	}
}

// end fails if anything is left.
func (s *scanner) end() error {
	if s.peek() != 0 || s.at < len(s.b) {
		s.fail()
	}
	return s.err
}

// list calls one for each element of an array.
func (s *scanner) list(one func(n int)) {
	s.need('[')
	if s.eat(']') {
		return
	}
	for n := 0; s.err == nil; n++ {
		one(n)
		if s.eat(']') {
			return
		}
		s.need(',')
	}
}

// object calls one for each member of an object; the key is valid until then.
func (s *scanner) object(one func(key string)) {
	s.need('{')
	if s.eat('}') {
		return
	}
	for s.err == nil {
		key := s.name()
		s.need(':')
		if s.err != nil {
			return
		}
		one(key)
		if s.eat('}') {
			return
		}
		s.need(',')
	}
}

// names are the keys of the format by their letters, 0 for no second one.
var names = sync.OnceValue(func() *[128][128]string {
	all := new([128][128]string)
	for _, k := range strings.Fields("t k e f ln q c iv tg nd nv na nf sc rm lk lf as ix ik ed ev en fx hi i d r L cp cs s g o vo oe ov F hs hm rn lr rp fe wt wl wp id fi st ga x n a v hv m y u z w p") {
		all[k[0]][(k + "\x00")[1]] = k
	}
	return all
})

// name reads a key, without making a string of it each time.
func (s *scanner) name() string {
	s.peek()
	if b := s.b[s.at:]; len(b) > 4 && b[0] == '"' && b[1]|b[2] < 128 {
		k := ""
		if b[2] == '"' {
			k = names()[b[1]][0]
		} else if b[3] == '"' {
			k = names()[b[1]][b[2]]
		}
		if k != "" {
			s.at += len(k) + 2
			return k
		}
	}
	return s.quoted()
}

// more reports whether an array that is being read by position has another
// element: those at the end may be left out.
func (s *scanner) more() bool {
	if s.err != nil || s.peek() == ']' {
		return false
	}
	s.need(',')
	return s.err == nil
}

func (s *scanner) null() bool {
	if s.peek() != 'n' {
		return false
	}
	if !bytes.HasPrefix(s.b[s.at:], []byte("null")) {
		s.fail()
		return false
	}
	s.at += len("null")
	return true
}

func (s *scanner) bool() bool {
	s.peek()
	switch rest := s.b[s.at:]; {
	case bytes.HasPrefix(rest, []byte("true")):
		s.at += len("true")
		return true
	case bytes.HasPrefix(rest, []byte("false")):
		s.at += len("false")
	default:
		s.fail()
	}
	return false
}

func (s *scanner) int64() int64 {
	c := s.peek()
	negative := c == '-'
	if negative {
		s.at++
	}
	from, n := s.at, uint64(0)
	for s.at < len(s.b) && s.b[s.at]-'0' <= 9 {
		if s.at-from >= 19 {
			s.fail()
			return 0
		}
		n = n*10 + uint64(s.b[s.at]-'0')
		s.at++
	}
	if negative && n <= math.MaxInt64+1 && s.at > from {
		return -int64(n)
	}
	if s.at == from || n > math.MaxInt64 {
		s.fail()
		return 0
	}
	return int64(n)
}

func (s *scanner) int() int {
	n := s.int64()
	if int64(int(n)) != n {
		s.fail()
		return 0
	}
	return int(n)
}

// index reads a number from 0 to below limit.
func (s *scanner) index(limit int) int {
	n := s.int64()
	if n < 0 || n >= int64(limit) {
		s.fail()
		return 0
	}
	return int(n)
}

// text reads raw bytes: a string, or an array of one string that is the base64
// of bytes which are no text.
func (s *scanner) text() string {
	if !s.eat('[') {
		return s.quoted()
	}
	raw, err := base64.StdEncoding.DecodeString(s.quoted())
	if err != nil {
		s.fail()
	}
	s.need(']')
	return string(raw)
}

func (s *scanner) quoted() string {
	s.need('"')
	if s.err != nil {
		return ""
	}
	rest := s.b[s.at:]
	end := bytes.IndexByte(rest, '"')
	if end < 0 {
		s.fail()
		return ""
	}
	if bytes.IndexByte(rest[:end], '\\') < 0 {
		s.at += end + 1
		return string(rest[:end])
	}
	for end = 0; end < len(rest) && rest[end] != '"'; end++ {
		if rest[end] == '\\' {
			end++
		}
	}
	if end >= len(rest) {
		s.fail()
		return ""
	}
	var out string
	if json.Unmarshal(s.b[s.at-1:s.at+end+1], &out) != nil {
		s.fail()
		return ""
	}
	s.at += end + 1
	return out
}

// skip passes over one value of any kind.
func (s *scanner) skip() { s.skipTo(64) }

func (s *scanner) skipTo(depth int) {
	if depth == 0 {
		s.fail()
		return
	}
	switch c := s.peek(); {
	case c == '"':
		s.quoted()
	case c == '[':
		s.list(func(int) { s.skipTo(depth - 1) })
	case c == '{':
		s.object(func(string) { s.skipTo(depth - 1) })
	case c == 'n':
		s.null()
	case c == 't' || c == 'f':
		s.bool()
	default:
		s.number()
	}
}

// number passes over a number of any form.
func (s *scanner) number() {
	from := s.at
	for s.at < len(s.b) && bytes.IndexByte([]byte("+-0123456789.eE"), s.b[s.at]) >= 0 {
		s.at++
	}
	if _, err := strconv.ParseFloat(string(s.b[from:s.at]), 64); err != nil {
		s.fail()
	}
}
