package zookeeper

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"

	"dlock/inspect/dialect"
	"dlock/inspect/internal/recipe"
	"dlock/lockcore/consensus"
)

var (
	// recipeNode matches a queue entry: the client's random ID, the recipe's word and the sequence number.
	recipeNode = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^(_c_[0-9a-f-]{36}-|_c_[0-9a-f]{32}-|[0-9a-f]{32}|)` +
			`(lock-|lease-|latch-|__lock__|__rlock__|__READ__|__WRIT__|LOCK-(?:EXCLUSIVE|SHARED|SEMI_SHARED)-)` +
			`(\d{10}|-\d{9,10})$`)
	})
	// kazooLease is a holder of kazoo's semaphore, if it is ephemeral and its parent has a number.
	kazooLease = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[0-9a-f]{32}$`) })
)

// The parts of a semaphore: Curator's are below its path, and kazoo's queue is beside it.
const (
	curatorLeases = "/leases"
	curatorQueue  = "/locks"
	kazooQueue    = "-__lock__"
)

// semaphoreOf names the semaphore of which a path may be a part.
func semaphoreOf(dir string) (whole string, ok bool) {
	for _, part := range []string{curatorLeases, curatorQueue, kazooQueue} {
		if whole, ok := strings.CutSuffix(dir, part); ok && whole != "" {
			return whole, true
		}
	}
	return "", false
}

// contender is the node of a client that holds or waits.
type contender struct {
	path             string
	id, word, number string // see recipeNode
	consensus.ZNode         // zero until it is read
}

func (c contender) reads() bool {
	return recipe.HasWord(c.word, "read", "reader", "rlock", "readlock", "shared", "sh")
}

// permit reports whether the node is a permit of a semaphore.
func (c contender) permit() bool {
	return c.word == "lease-" || recipe.HasWord(c.word, "sem", "semaphore")
}

// inOrder compares numbers as text, as the libraries do, also after the number has overflowed.
// A writer of Curator that takes the read lock too gives that node its own number.
func inOrder(a, b contender) int {
	switch {
	case a.number != b.number || a.reads() == b.reads():
		return cmp.Compare(a.number, b.number)
	case a.reads():
		return 1
	}
	return -1
}

// recipeQueue returns the children that match recipeNode, in queue order.
func recipeQueue(dir string, children []string) (queue []contender) {
	for _, child := range children {
		if m := recipeNode().FindStringSubmatch(child); m != nil {
			queue = append(queue, contender{path: path.Join(dir, child), id: m[1], word: m[2], number: m[3]})
		}
	}
	slices.SortFunc(queue, inOrder)
	// A writer does not wait for its own read node.
	return slices.CompactFunc(queue, func(a, b contender) bool {
		return a.number == b.number && a.reads() != b.reads()
	})
}

// countHolders counts the holders of a queue: the first node, or all readers before the first writer.
func countHolders(queue []contender) int {
	writer := slices.IndexFunc(queue, func(c contender) bool { return !c.reads() && !c.permit() })
	if writer < 0 {
		return len(queue)
	}
	return max(1, writer)
}

// recipeOf names the library and the kind of a queue that is not empty.
func recipeOf(queue []contender) dialect.Decoded {
	first := queue[0]
	d := dialect.Decoded{Library: "curator", Confidence: dialect.Certain, Kind: dialect.Mutex}
	switch {
	case strings.HasPrefix(first.word, "LOCK-"):
		d.Library = hive
		d.Kind = dialect.ReadWrite
	case first.id == "":
		d.Library = dialect.Unknown
		d.Confidence = dialect.Likely
	case !strings.HasPrefix(first.id, "_c_"):
		d.Library = "kazoo"
	case strings.Count(first.id, "-") == 1:
		d.Library = "go-zookeeper"
	}

	switch {
	case first.word == "latch-":
		d.Kind = dialect.Election
	case first.permit():
		d.Kind = dialect.Semaphore
	case first.word == "__WRIT__" || slices.ContainsFunc(queue, contender.reads):
		d.Kind = dialect.ReadWrite
	}
	return d
}
