package zookeeper

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"

	"dlock/inspect/dialect"
	"dlock/inspect/ensemble"
	"dlock/lockcore/consensus"
)

var (
	// numbered is a place in line: the client's random id, the recipe's word, and ZooKeeper's number.
	numbered = regexp.MustCompile(`^(_c_[0-9a-f-]{36}-|_c_[0-9a-f]{32}-|[0-9a-f]{32}|)(lock-|lease-|latch-|__lock__|__rlock__|__READ__|__WRIT__)(\d{10}|-\d{9,10})$`)
	// kazooLease is a holder of kazoo's semaphore, if it is ephemeral and its parent has a number.
	kazooLease = regexp.MustCompile(`^[0-9a-f]{32}$`)
)

// The parts of a semaphore: Curator's are below its path, and kazoo's line is beside it.
const (
	curatorLeases = "/leases"
	curatorLine   = "/locks"
	kazooLine     = "-__lock__"
)

// semaphoreOf names the semaphore of which a path may be a part.
func semaphoreOf(dir string) (whole string, ok bool) {
	for _, part := range []string{curatorLeases, curatorLine, kazooLine} {
		if whole, ok := strings.CutSuffix(dir, part); ok && whole != "" {
			return whole, true
		}
	}
	return "", false
}

// leaderNode knows the locks that are one ephemeral node without a line.
func leaderNode(name string) (dialect.Decoded, bool) {
	if name == "/controller" {
		return dialect.Decoded{Library: "kafka", Confidence: dialect.Likely, Kind: dialect.Election}, true
	}
	return ensemble.Patroni(name)
}

// contender is the node of a client that holds or waits.
type contender struct {
	path             string
	id, word, number string // see numbered
	consensus.ZNode         // zero until it is read
}

func (c contender) reads() bool { return c.word == "__rlock__" || c.word == "__READ__" }

// lineOf picks the numbered children, first in line first.
func lineOf(dir string, children []string) (line []contender) {
	for _, child := range children {
		if m := numbered.FindStringSubmatch(child); m != nil {
			line = append(line, contender{path: path.Join(dir, child), id: m[1], word: m[2], number: m[3]})
		}
	}
	// As text, since the libraries compare so, also after the number has overflowed.
	slices.SortFunc(line, func(a, b contender) int { return cmp.Compare(a.number, b.number) })
	return line
}

// holding counts the holders of a line: the first, or all readers before the first writer.
func holding(line []contender) int {
	writer := slices.IndexFunc(line, func(c contender) bool { return !c.reads() && c.word != "lease-" })
	if writer < 0 {
		return len(line)
	}
	return max(1, writer)
}

// recipeOf names the library and the kind of a line that is not empty.
func recipeOf(line []contender) dialect.Decoded {
	first := line[0]
	d := dialect.Decoded{Library: "curator", Confidence: dialect.Certain, Kind: dialect.Mutex}
	switch {
	case first.id == "":
		d.Library, d.Confidence = dialect.Unknown, dialect.Likely
	case !strings.HasPrefix(first.id, "_c_"):
		d.Library = "kazoo"
	case strings.Count(first.id, "-") == 1:
		d.Library = "go-zookeeper"
	}
	switch {
	case first.word == "latch-":
		d.Kind = dialect.Election
	case first.word == "lease-":
		d.Kind = dialect.Semaphore
	case first.word == "__WRIT__" || slices.ContainsFunc(line, contender.reads):
		d.Kind = dialect.ReadWrite
	}
	return d
}
