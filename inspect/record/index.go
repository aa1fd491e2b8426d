package record

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"math"
	"os"
	"time"
	"unicode/utf8"

	"dlock/inspect/textfile"
)

// maxLines bounds the index of a recording. At one line a second it is weeks.
const maxLines = 4_000_000

// entry is one line of a recording: where it is and what a player looks for.
type entry struct {
	at       int64
	offset   int64
	length   int32
	file     uint8
	key      bool
	damaged  bool
	gap      bool // lines before this one are lost
	events   uint16
	findings uint16
}

// startMost is how much of a line is looked at for the index.
const startMost = 160

// noLook is what a line may consist of without a loss. A line of zeros may have been a look.
const noLook = " \t\r\n"

// part is one file of a recording.
type part struct {
	file      *os.File          // nil in a Series
	tidied    *textfile.Scratch // read in place of the file, if there is one
	cut, torn bool              // the packed file lacks its end; the last line does
	place     int64             // of the last line, counted from its header
	end       int64             // of the last line that is in the index
	began     time.Time         // when the recording did, if there were older files of it
	// whole says that a key frame was seen since the last header, so that
	// differences can be read.
	whole bool
	spans []span // of each header
	// The last line with an end, and the text after it, may be something else than the beginning of a snapshot.
	lastIsStray, tailIsStray bool
}

// span is from when to when a run of recording went, in ms.
type span struct{ from, to int64 }

// index finds the lines that have come since, and counts those of which not even
// the moment can be read. What follows the last line end counts only if it is whole: it may
// be written at this moment.
func (p *part) index(number uint8, into []entry) (_ []entry, lost int, err error) {
	in := bufio.NewReaderSize(textfile.From(p.text(), p.end), 1<<16)
	for counted, skipped := 0, 0; ; {
		b, length, err := readLine(in)
		first := p.end == 0
		last := errors.Is(err, io.EOF)
		if last && length == int64(len(b)) {
			b = bytes.TrimRight(b, textfile.Padding)
			length = int64(len(b))
		}
		if last && !p.isWhole(length) {
			if first {
				return nil, 0, errHeader
			}
			p.tailIsStray = isStray(b)
			p.torn = !p.tailIsStray && len(bytes.Trim(b, noLook+textfile.Padding)) > 0
			return into, lost, nil
		} else if last {
			in.Reset(textfile.From(p.text(), p.end+length))
		} else if err != nil {
			return nil, 0, reason(err)
		}
		if p.isRecoded(b, length) {
			return nil, 0, textfile.EncodingError(p.file)
		}
		if len(bytes.Trim(b, noLook)) > 0 {
			p.lastIsStray = isStray(b)
		}
		h, isHeader, err := readHeader(b)
		switch {
		case err != nil:
			return nil, 0, err
		case first && !isHeader:
			return nil, 0, errHeader
		case isHeader:
			if p.whole, p.place = false, 0; first {
				p.began = h.Began.Local() // as all moments here
			}
			p.spans = append(p.spans, span{math.MaxInt64, math.MinInt64})
		case len(bytes.Trim(b, noLook)) == 0:
			skipped++
		default:
			one, place, ok := indexLine(b[:min(len(b), startMost)])
			if ok && p.whole && place > 0 && place == p.place && one.at == into[len(into)-1].at {
				break // the same line twice
			}
			p.place++
			if !ok || length > maxLine {
				p.whole = false // what follows builds on a line that cannot be read
				lost++
				skipped++
				break
			}
			if place > 0 && place != p.place {
				if p.place > 1 || one.key { // else the header may be what is out of place
					lost += int(min(max(0, place-p.place), maxLines))
				}
				p.whole, p.place = false, place
			}
			one.gap, counted = lost > counted, lost
			p.whole = p.whole || one.key
			one.damaged = !p.whole
			one.offset, one.length, one.file = p.end, int32(length), number
			into = append(into, one)
			run := &p.spans[len(p.spans)-1]
			run.from, run.to = min(run.from, one.at), max(run.to, one.at)
		}
		if len(into)+skipped > maxLines {
			return nil, 0, errors.New("the recording has too many lines to open (more than 4,000,000)")
		}
		p.end += length
	}
}

// isStray reports whether a text cannot be what is left of a snapshot or a header that was cut off. It may be newer
// snapshots in another encoding.
func isStray(text []byte) bool {
	text = bytes.Trim(text, noLook+textfile.Padding)
	isCutEarly := bytes.HasPrefix([]byte(`{"t"`), text) || bytes.HasPrefix(headerStart, text)
	return !isCutEarly && !beginsLine(text)
}

// isWhole reports whether the rest of the part lacks only the end of its line.
func (p *part) isWhole(length int64) bool { return json.Valid(p.next(length)) }

// isRecoded reports whether the next line, which begins with start, is complete but not UTF-8.
// An incomplete line may end within a character.
func (p *part) isRecoded(start []byte, length int64) bool {
	line := start
	if int64(len(start)) < length {
		line = p.next(length)
	}
	return !utf8.Valid(line) && json.Valid(line)
}

// next reads the line that follows the index.
func (p *part) next(length int64) []byte {
	b := make([]byte, min(length, maxLine))
	n, _ := p.text().ReadAt(b, p.end)
	return b[:n]
}

// readLine returns the beginning of a line, up to headerMost, and its length
// with its end.
func readLine(in *bufio.Reader) (start []byte, length int64, err error) {
	for {
		piece, err := in.ReadSlice('\n')
		length += int64(len(piece))
		switch {
		case err == nil && start == nil:
			return piece, length, nil
		case err != nil && !errors.Is(err, bufio.ErrBufferFull):
			return append(start, piece...), length, err
		}
		if len(start) < headerMost {
			start = append(start, piece...)
		}
		if err == nil {
			return start, length, nil
		}
	}
}

// indexLine reads the members that stand first in a line.
func indexLine(b []byte) (one entry, place int64, ok bool) {
	in := &scanner{b: b}
	in.need('{')
	for n := 0; in.err == nil; n++ {
		if n > 0 && !in.eat(',') {
			break
		}
		key := in.quoted()
		in.need(':')
		if key != "t" && n == 0 {
			return one, 0, false
		}
		switch key {
		case "t":
			one.at = in.int64()
		case "k":
			one.key = in.int64() == 1
		case "e":
			one.events = count16(in.int64())
		case "f":
			one.findings = count16(in.int64())
		case "ln":
			place = in.int64()
		default:
			return one, place, in.err == nil
		}
	}
	return one, place, in.err == nil && in.peek() == '}'
}

func count16(n int64) uint16 { return uint16(min(max(n, 0), 1<<16-1)) }
