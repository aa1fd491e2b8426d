package textfile

import "io"

// Unfinished reports the end of r as [io.ErrUnexpectedEOF], for a reader that stops at the end of its value.
// After a call of More, a JSON decoder would report the end of its input as a syntax error.
func Unfinished(r io.Reader) io.Reader { return io.MultiReader(r, unexpectedEnd{}) }

type unexpectedEnd struct{}

func (unexpectedEnd) Read([]byte) (int, error) { return 0, io.ErrUnexpectedEOF }
