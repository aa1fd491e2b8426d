package settings

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/pelletier/go-toml/v2"
	"github.com/pelletier/go-toml/v2/unstable"
)

var errTOML = errors.New(`invalid TOML; a value must be a "string" in quotes, a number, true or false, or a ["list"]`)

// parseTOML reads a document and returns the line of each key and table in it. With an error the
// line is that of the fault. No error repeats what is in the document, which may hold a password.
func parseTOML(data []byte) (root map[string]any, lines map[string]int, line int, err error) {
	root = make(map[string]any)
	data = []byte(repairTOML(string(data)))
	// The limits come first: the decoder's time is quadratic in the number of keys.
	keys := keyLines{lines: make(map[string]int), line: 1}
	if err := keys.read(data); err != nil {
		return nil, nil, keys.line, err
	}

	if err := toml.Unmarshal(data, &root); err != nil {
		if fault, ok := errors.AsType[*toml.DecodeError](err); ok {
			line, _ = fault.Position()
		}
		all := strings.Split("\n"+string(data), "\n") // line 0 is not known
		return nil, nil, line, tomlFault(err, keys.table, all[min(line, len(all)-1)])
	}
	if keys.parser.Error() != nil {
		return nil, nil, 0, errTOML
	}
	return root, keys.lines, 0, nil
}

// Limits of a config file, far beyond what profiles need.
const (
	maxKeys     = 10_000
	maxKeyDepth = 8
	maxKeyBytes = 1024
)

// keyLines finds the line of each key and table, and enforces the limits.
type keyLines struct {
	parser       unstable.Parser
	lines        map[string]int // by the path of a key, see pathOf
	table        []string       // the path of the last heading
	keys         int
	offset, line int // of the last key read
}

// read stops without an error at a syntax error, which the decoder describes better.
func (k *keyLines) read(data []byte) (err error) {
	k.parser.Reset(data)
	for err == nil && k.parser.NextExpression() {
		switch e := k.parser.Expression(); e.Kind {
		case unstable.Table, unstable.ArrayTable:
			k.table, err = k.recordKey(nil, e)
		case unstable.KeyValue:
			err = k.recordValue(k.table, e)
		}
	}
	return err
}

// recordKey records the line of each part of a dotted key and returns its path.
func (k *keyLines) recordKey(under []string, n *unstable.Node) ([]string, error) {
	path := slices.Clone(under)
	k.keys++
	for it := n.Key(); it.Next(); {
		if offset := int(it.Node().Raw.Offset); offset > k.offset {
			k.line += bytes.Count(k.parser.Data()[k.offset:offset], []byte("\n"))
			k.offset = offset
		}
		path = append(path, string(it.Node().Data))
		switch at := pathOf(path...); {
		case k.keys > maxKeys:
			return nil, fmt.Errorf("the file has more than %d keys and profiles; split it and select a file with --config",
				maxKeys)
		case len(path) > maxKeyDepth || len(at) > maxKeyBytes:
			return nil, fmt.Errorf("this key has more than %d parts or %d bytes; put a profile's keys under [profile.NAME]",
				maxKeyDepth, maxKeyBytes)
		case k.lines[at] == 0:
			k.lines[at] = k.line
		}
	}
	return path, nil
}

// recordValue records a key with its value, and the keys of the inline tables in that value.
func (k *keyLines) recordValue(under []string, n *unstable.Node) (err error) {
	if n.Kind == unstable.KeyValue {
		under, err = k.recordKey(under, n)
		n = n.Value()
	}
	for it := n.Children(); err == nil && it.Next(); {
		err = k.recordValue(under, it.Node())
	}
	return err
}

// pathOf makes one word of a key's path; no key has a NUL byte.
func pathOf(path ...string) string { return strings.Join(path, "\x00") }
