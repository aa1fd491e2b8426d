// Package textfile reads text files as plain UTF-8, undoing what editors, PowerShell, chat tools
// and gzip do to them.
package textfile

import (
	"bytes"
	"regexp"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"
)

// Mark is the byte order mark in UTF-8. Files that were joined have it in the middle, too.
const Mark = "\xef\xbb\xbf"

// StartBytes is how much of a file [Wide] and [Packed] look at.
const StartBytes = 512

// Padding may follow a text: the Ctrl-Z of copy on Windows, and zeros that fill a block.
const Padding = "\x1a\x00"

// Wide detects UTF-16 and UTF-32 from the first bytes of a file. It is nil for other encodings.
func Wide(start []byte) encoding.Encoding {
	has := func(mark string) bool { return bytes.HasPrefix(start, []byte(mark)) }
	// Without a mark, two letters of ASCII show the order.
	letters := func(at int) bool {
		if len(start) < 4 {
			return false
		}
		highBytesAreZero := start[1-at] == 0 && start[3-at] == 0
		return highBytesAreZero && start[at]-1 < 127 && start[at+2]-1 < 127
	}

	switch {
	case has("\xff\xfe\x00\x00"):
		return utf32.UTF32(utf32.LittleEndian, utf32.IgnoreBOM)
	case has("\x00\x00\xfe\xff"):
		return utf32.UTF32(utf32.BigEndian, utf32.IgnoreBOM)
	case has("\xff\xfe"), letters(0):
		return unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM)
	case has("\xfe\xff"), letters(1):
		return unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM)
	}
	return nil
}

// Decode returns a file's content without a byte order mark, and in UTF-8 if it is valid UTF-16 or
// UTF-32. Other bytes stay, since a password may be any bytes.
func Decode(data []byte) []byte {
	if wide := Wide(data); wide != nil {
		if text, err := wide.NewDecoder().Bytes(data); err == nil && !bytes.Contains(text, []byte("\ufffd")) {
			data = text
		}
	}
	return bytes.TrimPrefix(data, []byte(Mark))
}

// Lines ends each line with a newline alone, and takes out invisible marks, padding and the code
// fence of a chat tool. Each line keeps its number.
func Lines(text []byte) []byte {
	text = regexp.MustCompile(`\r+\n|\r`).ReplaceAll(bytes.TrimRight(text, Padding), []byte("\n"))
	text = regexp.MustCompile("(?m)^["+invisible+"]+|["+invisible+"]+$").ReplaceAll(text, nil)
	return regexp.MustCompile("(?m)^```\\w* *$|\\A```|```\\s*\\z").ReplaceAll(text, nil)
}
