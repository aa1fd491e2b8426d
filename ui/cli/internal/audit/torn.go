package audit

import (
	"bytes"
	"encoding/json"
	"os"
	"slices"
)

// A record that was cut off is closed and not removed: it may be all that is left of a release, and the file
// may allow only appending.

const (
	tornMark = `,"torn":true}`
	// maxTornBytes is far more than a record takes.
	maxTornBytes = 1 << 20
)

// valueEnds complete whatever a cut has left of a member: a string, an escape, a name, a number or a literal.
var valueEnds = []string{
	``, `"`, `\"`, `0000"`, `":null`, `:null`, `null`, `"":null`, `0`,
	`ull`, `ll`, `l`, `rue`, `ue`, `e`, `alse`, `lse`, `se`,
}

// lastLine returns what follows the last newline of a file.
func lastLine(f *os.File) []byte {
	info, err := f.Stat()
	if err != nil {
		return nil
	}
	end := make([]byte, min(info.Size(), maxTornBytes))
	if _, err := f.ReadAt(end, info.Size()-int64(len(end))); err != nil {
		return nil
	}
	return end[bytes.LastIndexByte(end, '\n')+1:]
}

// recordEnd returns what makes a JSON object of the start of a record, and marks it as torn. It returns
// nil for any other text.
func recordEnd(start []byte) []byte {
	brackets := openBrackets(start)
	if len(brackets) == 0 || start[0] != '{' {
		return nil
	}
	inner := brackets[1:]
	slices.Reverse(inner)
	for _, valueEnd := range valueEnds {
		end := slices.Concat([]byte(valueEnd), inner, []byte(tornMark))
		if json.Valid(slices.Concat(start, end)) {
			return end
		}
	}
	return nil
}

// openBrackets returns the closing bracket of each object and array that is open, the outermost first.
func openBrackets(start []byte) (closing []byte) {
	inString := false
	for i := 0; i < len(start); i++ {
		switch c := start[i]; {
		case inString && c == '\\':
			i++
		case c == '"':
			inString = !inString
		case inString:
		case c == '{':
			closing = append(closing, '}')
		case c == '[':
			closing = append(closing, ']')
		case (c == '}' || c == ']') && len(closing) > 0:
			closing = closing[:len(closing)-1]
		}
	}
	return closing
}
