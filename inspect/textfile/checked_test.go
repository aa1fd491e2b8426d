package textfile

import (
	"io"
	"strings"
	"testing"
	"testing/iotest"
)

func TestCheckedFindsTheFirstBadByte(t *testing.T) {
	const good = "é€😀\ufffd"
	for end, bad := range map[string]bool{"": false, "\xe2\x82": false, "\xc9\"": true, "\xfc": true} {
		for _, r := range []io.Reader{strings.NewReader(good + end), iotest.OneByteReader(strings.NewReader(good + end))} {
			c, at := &Checked{R: r}, int64(len(good))
			if got, err := io.ReadAll(c); err != nil || string(got) != good+end || c.BadBefore(at) || c.BadBefore(at+1) != bad {
				t.Errorf("%q: read %q, %v, %+v", end, got, err, c)
			}
		}
	}
}
