package redis

// nameGroups has the hashes of the sets of similar names that a key's name belongs to. A family is the names that
// differ only in IDs, such as cart:17 and cart:18. An ID of letters looks like a word, so cart:alice and cart:bob are
// two families. A wide group is a looser set that contains both, such as all names with one colon and the first word
// cart.
type nameGroups struct {
	family     uint64
	wideGroups [len(familiesPerWideGroup)]uint64
}

// familiesPerWideGroup limits how many families of data are read in each wide group. The names of a wide group have the
// same number of colons, and one more thing in common. In the order of the array, that is the first two words, the
// first and last word, the first word, the last word, or the length.
var familiesPerWideGroup = [...]int{100, 100, 400, 400, 1000}

func mix(hash, with uint64) uint64 { return (hash ^ hash>>32 ^ with) * 1099511628211 }

func groupsOf(name string) nameGroups {
	letter := func(i int) bool { return i < len(name) && (name[i]|0x20)-'a' <= 'z'-'a' }
	digit := func(i int) bool { return i < len(name) && name[i]-'0' <= 9 }
	var family, first, second, last, colons uint64
	for i := 0; i < len(name); i++ {
		from := i
		word := uint64(1)
		hex := true
		for ; letter(i); i++ {
			word = mix(word, uint64(name[i]))
			hex = hex && name[i]|0x20 <= 'f'
		}
		// This decides whether a run of letters is a word or part of an ID. In order17, "order" is a word. The letters
		// in x7Kq or in a UUID are part of an ID.
		n := i - from
		longWord := n >= 4 && !hex
		shortWord := n > 0 && n < 4 && !digit(i)
		if longWord || shortWord {
			family = mix(family, word)
			last = word
			if first == 0 {
				first = word
			} else if second == 0 {
				second = word
			}
		}
		for letter(i) || digit(i) {
			i++
		}
		if i < len(name) && name[i] == ':' {
			colons++
		}
	}
	k := nameGroups{family, [...]uint64{mix(first, second), mix(first, last), first, last, uint64(len(name))}}
	for n, wideGroup := range k.wideGroups {
		k.wideGroups[n] = mix(mix(uint64(n+1), colons<<8), wideGroup)
	}
	return k
}
