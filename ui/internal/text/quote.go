package text

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"
)

// Quote writes a key, or any other bytes, as one argument: as it is where it is
// not empty and has neither quotes, backslashes, spaces nor anything that
// [Clean] would escape, else in double quotes with the escapes that redis-cli
// reads and writes: \n \r \t \a \b \" \\ and \xHH for each other byte that may
// not be shown. The result is fit for a terminal, [Unquote] and redis-cli read
// it back; for a shell use [Shell], since a shell takes the quotes away.
func Quote(key string) string {
	if key != "" && !strings.ContainsAny(key, `"'\ `) && printable(key) {
		return key
	}
	out := make([]byte, 0, len(key)+len(key)/4+2)
	out = append(out, '"')
	var rd reader
	for i := 0; i < len(key); {
		r, size, ok := rd.next(key[i:])
		switch {
		case r == '"' || r == '\\':
			out = append(out, '\\', byte(r))
		case ok:
			out = append(out, key[i:i+size]...)
		default:
			out = appendByteEscapes(out, key[i:i+size])
		}
		i += size
	}
	return string(append(out, '"'))
}

// The bytes that are written as a backslash and a letter, and those letters.
const (
	namedBytes = "\n\r\t\a\b"
	byteNames  = "nrtab"
)

func appendByteEscapes(out []byte, raw string) []byte {
	for _, c := range []byte(raw) {
		if i := strings.IndexByte(namedBytes, c); i >= 0 {
			out = append(out, '\\', byteNames[i])
		} else {
			out = append(out, '\\', 'x', hexDigits[c>>4], hexDigits[c&0xf])
		}
	}
	return out
}

// Unquote reads an argument that a person typed or pasted: one that begins and
// ends with a double quote is decoded, anything else stands for itself. Beside
// what [Quote] writes it understands \uHHHH and \UHHHHHHHH, the escapes that
// screens show, and those of [Argument]. The error says at which byte the argument is wrong; it repeats
// nothing of the argument.
func Unquote(arg string) (string, error) {
	if len(arg) < 2 || arg[0] != '"' || arg[len(arg)-1] != '"' {
		return arg, nil
	}
	in := arg[:len(arg)-1]
	out := make([]byte, 0, len(in))
	for i := 1; i < len(in); {
		switch in[i] {
		case '"':
			return "", fmt.Errorf(`the quoted argument has an unescaped quote at byte %d: write it as \"`, i)
		case '\\':
			var (
				n   int
				err error
			)
			if out, n, err = appendDecoded(out, in[i:]); err != nil {
				return "", fmt.Errorf("the quoted argument is invalid at byte %d: %w", i, err)
			}
			i += n
		default:
			out = append(out, in[i])
			i++
		}
	}
	return string(out), nil
}

// appendDecoded decodes the escape at the start of s and returns how many bytes
// of s it took.
func appendDecoded(out []byte, s string) ([]byte, int, error) {
	if len(s) < 2 {
		return out, 0, errors.New(`incomplete escape sequence; write a backslash as \\`)
	}
	if i := strings.IndexByte(byteNames, s[1]); i >= 0 {
		return append(out, namedBytes[i]), 2, nil
	}
	digits := 0
	switch s[1] {
	case '\\', '"', '$', '`':
		return append(out, s[1]), 2, nil
	case 'x':
		digits = 2
	case 'u':
		digits = 4
	case 'U':
		digits = 8
	default:
		return out, 0, errors.New(`unknown escape sequence; write a backslash as \\`)
	}
	value, err := strconv.ParseUint(s[2:min(len(s), 2+digits)], 16, 32)
	switch {
	case err != nil || len(s) < 2+digits:
		return out, 0, fmt.Errorf(`\%c needs %d hexadecimal digits; write a backslash as \\`, s[1], digits)
	case digits == 2:
		return append(out, byte(value)), 4, nil
	case value > utf8.MaxRune || !utf8.ValidRune(rune(value)):
		return out, 0, fmt.Errorf(`\%c is not a valid character; write single bytes as \xHH`, s[1])
	default:
		return utf8.AppendRune(out, rune(value)), 2 + digits, nil
	}
}

// RedisCLI writes a command as one line that can be pasted into redis-cli, each
// argument as [Quote] writes it. The line is fit for a terminal; show it with
// [Escaped].
func RedisCLI(args ...string) string {
	quoted := make([]string, len(args))
	for i, a := range args {
		quoted[i] = Quote(a)
	}
	return strings.Join(quoted, " ")
}
