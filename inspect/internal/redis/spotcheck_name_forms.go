package redis

import (
	"cmp"
	"hash/maphash"
	"maps"
	"slices"
	"strings"
	"sync"

	"dlock/inspect/internal/keyname"
)

const (
	// A form with more than maxSmallForm names is large, and is usually application data. Also, a segment (the text
	// between colons) is taken for an ID once it has had maxSmallForm different values, as in cart:alice, cart:bob and
	// so on.
	maxSmallForm = 100
	// These bound the memory of a pass. maxBranches is for [formCounter.branches], and maxExtraNames for the names that
	// all large forms together keep beyond maxSmallForm.
	maxBranches, maxExtraNames = 5000, 50_000
	// maxSampledName is the length in bytes beyond which a name is taken for a cached query or URL.
	maxSampledName = 512
	// A stem is the text before the number in a name such as order123. A pass tracks at most maxStems stems, and at
	// most maxStemsOfForm from one form, so that names such as shop:alice42 and shop:bob7 cannot use up maxStems.
	maxStems, maxStemsOfForm = 100, 10
)

// form has the names that differ only in IDs, such as order:17 and order:18.
type form struct {
	id    uint64
	names []string // all names of a small form, and up to maxGroupReads of a large one
	count int
	stems int // how many entries of formCounter.byStem were created for names of this form
}

func (f *form) isSmall() bool { return f.count <= maxSmallForm }

func (f *form) first(n int) []string { return f.names[:min(n, len(f.names))] }

// formCounter sorts the names of a pass into forms.
type formCounter struct {
	forms map[uint64]*form
	// byStem has the names that end in a number, by the text before it (the stem): order1 and order2 are under "order".
	byStem map[string]*form
	// branches is a tree of the names' colon-separated segments. Each key is the hash of a name's first segments, such
	// as shop:cart. Its value is how many different segments have been seen right after those.
	branches   map[uint64]int
	extraNames int
	// counting waits for the goroutine that addPage starts. While that goroutine runs, no other may use the other
	// fields.
	counting sync.WaitGroup
}

func newFormCounter() *formCounter {
	return &formCounter{
		forms:    make(map[uint64]*form),
		byStem:   make(map[string]*form),
		branches: make(map[uint64]int),
	}
}

// addPage adds the names of a page in the background, while the server prepares the next page. That way a spot check
// does not delay the first rows.
func (c *formCounter) addPage(names []string, isLeftOut func(name string) bool) {
	page := slices.Clone(names)
	c.counting.Wait()
	c.counting.Go(func() {
		for _, name := range slices.DeleteFunc(page, isLeftOut) {
			c.add(name)
		}
	})
}

func (c *formCounter) add(name string) {
	if len(name) > maxSampledName {
		return
	}
	id := hashForm(name, c.addBranch)
	f := c.forms[id]
	if f == nil {
		f = &form{id: id}
		c.forms[id] = f
	}
	f.count++
	c.addNumbered(f, name)
	switch {
	case f.isSmall():
		f.names = append(f.names, name)
	case f.count <= maxGroupReads && c.extraNames < maxExtraNames:
		f.names = append(f.names, name)
		c.extraNames++
	}
}

// addNumbered records a name such as order123 in c.byStem, under the text before its only number ("order", its stem).
// The argument of is the name's ordinary form.
// Ordinary forms ignore such text, and treat all of order123 as an ID. Otherwise alice in shop:alice42 would count as a
// word. After a hundred such words, any segment after shop: would be taken for an ID, and the lock shop:settlement
// would disappear in one large form.
func (c *formCounter) addNumbered(of *form, name string) {
	end := len(name)
	for end > 0 && name[end-1]-'0' <= 9 {
		end--
	}
	stem := name[:end]
	if stem == name || stem == "" || !keyname.IsInWord(stem[end-1]) || strings.ContainsAny(stem, "0123456789") {
		return
	}
	f := c.byStem[stem]
	if f == nil && of.stems < maxStemsOfForm && len(c.byStem) < maxStems {
		of.stems++
		f = &form{id: maphash.String(wordSeed, stem)}
		c.byStem[stem] = f
	}
	if f == nil {
		return
	}
	f.count++
	if f.isSmall() {
		f.names = append(f.names, name)
	}
}

// numbered returns the names that end in a number, as one form for each text before the number: order1 and order2 are
// one form, and user1 is another. The forms are sorted by that text, and each has at most maxSmallForm names.
func (c *formCounter) numbered() (forms []*form) {
	c.counting.Wait()
	for _, stem := range slices.Sorted(maps.Keys(c.byStem)) {
		forms = append(forms, c.byStem[stem])
	}
	return forms
}

// addBranch records in c.branches that the segments with the hash from are continued by a segment that gives the hash
// to. It returns false if that continuation is new and a limit is reached. hashForm then treats the segment as an ID.
func (c *formCounter) addBranch(from, to uint64) bool {
	_, isKnown := c.branches[to]
	if isKnown {
		return true
	}
	if c.branches[from] >= maxSmallForm || len(c.branches) >= maxBranches {
		return false
	}
	c.branches[from]++
	c.branches[to] = 0
	return true
}

// sorted returns the forms with the shortest names first, since a long name is more likely to contain an unrecognised
// ID.
// It leaves out a small form that is really part of a large form. For example, cart:alice gets a form of its own if it
// is scanned before enough names have shown that the segment after cart: is an ID.
func (c *formCounter) sorted() []*form {
	c.counting.Wait()
	isWord := func(from, to uint64) bool {
		_, isKnown := c.branches[to]
		return isKnown && c.branches[from] < maxSmallForm
	}
	forms := slices.DeleteFunc(slices.Collect(maps.Values(c.forms)), func(f *form) bool {
		wider := c.forms[hashForm(f.names[0], isWord)]
		return f.isSmall() && wider != nil && !wider.isSmall()
	})
	for _, f := range forms {
		slices.Sort(f.names)
		f.names = slices.Compact(f.names) // SCAN may repeat a name
	}
	slices.SortFunc(forms, func(a, b *form) int {
		return cmp.Or(len(a.names[0])-len(b.names[0]), cmp.Compare(a.names[0], b.names[0]))
	})
	return forms
}

// hashForm returns the ID of a name's form. isWord decides whether a segment is a word or an ID. It gets the hash of
// the earlier segments, and the hash that includes this one.
func hashForm(name string, isWord func(from, to uint64) bool) uint64 {
	const anyID = 1
	hash := mix(0, uint64(strings.Count(name, ":")+1))
	for segment := range strings.SplitSeq(name, ":") {
		next := mix(hash, hashWords(segment))
		if !isWord(hash, next) {
			next = mix(hash, anyID)
		}
		hash = next
	}
	return hash
}

var wordSeed = maphash.MakeSeed()

// hashWords hashes the words of a segment and leaves out the IDs, as [formOf] does. It works on bytes, since it runs
// for each name of a pass.
func hashWords(segment string) (hash uint64) {
	for to := 0; to < len(segment); to++ {
		from := to
		isHex := true
		hasDigit := false
		for ; to < len(segment) && keyname.IsInWord(segment[to]); to++ {
			isHex = isHex && segment[to]|0x20 <= 'f'
			hasDigit = hasDigit || segment[to] <= '9'
		}
		if !isHex && !hasDigit && to-from < shortestRandomID {
			hash = mix(hash, maphash.String(wordSeed, segment[from:to]))
		}
	}
	return hash
}
