package settings

import (
	"errors"
	"slices"
	"strings"

	"github.com/pelletier/go-toml/v2"
	"github.com/pelletier/go-toml/v2/unstable"
)

var errTOML = errors.New(`this is not TOML; a value is a "text" in quotes, a number, true or false, or a ["list"]`)

// parseTOML reads a document and tells the line of each key and table in it.
// With an error the line is that of the fault. No error repeats what is in the
// document, which may hold a password.
func parseTOML(data []byte) (root map[string]any, lines map[string]int, line int, err error) {
	root, data = make(map[string]any), []byte(mendTOML(string(data)))
	if err := toml.Unmarshal(data, &root); err != nil {
		var fault *toml.DecodeError
		if errors.As(err, &fault) {
			line, _ = fault.Position()
		}
		all := strings.Split("\n"+string(data), "\n") // line 0 is not known
		return nil, nil, line, tomlFault(err, all[min(line, len(all)-1)])
	}
	lines = make(map[string]int)
	var p unstable.Parser
	p.Reset(data)
	var table []string
	for p.NextExpression() {
		switch e := p.Expression(); e.Kind {
		case unstable.Table, unstable.ArrayTable:
			table = noteKey(&p, lines, nil, e)
		case unstable.KeyValue:
			noteValue(&p, lines, table, e)
		}
	}
	if p.Error() != nil {
		return nil, nil, 0, errTOML
	}
	return root, lines, 0, nil
}

// noteKey notes the line of each part of a dotted key and returns its path.
func noteKey(p *unstable.Parser, lines map[string]int, under []string, n *unstable.Node) []string {
	path := slices.Clone(under)
	for it := n.Key(); it.Next(); {
		path = append(path, string(it.Node().Data))
		if at := pathOf(path...); lines[at] == 0 {
			lines[at] = p.Shape(it.Node().Raw).Start.Line
		}
	}
	return path
}

func noteValue(p *unstable.Parser, lines map[string]int, under []string, n *unstable.Node) {
	path := noteKey(p, lines, under, n)
	if v := n.Value(); v.Kind == unstable.InlineTable {
		for it := v.Children(); it.Next(); {
			noteValue(p, lines, path, it.Node())
		}
	}
}

// pathOf makes one word of a key's path; no key has a NUL byte.
func pathOf(path ...string) string { return strings.Join(path, "\x00") }
