package dialect

import (
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
)

// Strings are recognised alike with and without the prefilters. The entries are the
// examples of all libraries, with keys and values exchanged and edited.
func TestPrefiltersChangeNoResult(t *testing.T) {
	t.Parallel()
	all := examples()
	random := rand.New(rand.NewPCG(37, 1))
	other := func() Entry { return all[random.IntN(len(all))].entry }
	edit := func(s, donor string) string {
		at, from := random.IntN(len(s)+1), random.IntN(len(donor)+1)
		switch random.IntN(8) {
		case 0:
			return donor
		case 1:
			return s[:at] + donor[from:]
		case 2:
			return donor[:from] + s[at:]
		case 3:
			return s[:at] + string([]byte{byte(random.IntN(256))}) + s[min(at+random.IntN(2), len(s)):]
		case 4:
			return s[:at] + s[min(at+1, len(s)):]
		}
		return s
	}
	recognised := make(map[Dialect]bool)
	for _, x := range all {
		e := Text(x.entry.Key, x.entry.Value)
		for range 100 {
			// Each library by itself, since one that comes earlier may hide its result.
			for _, d := range dialects {
				if _, ok := d.Recognise(e); !ok {
					continue
				}
				recognised[d] = true
				if !slices.ContainsFunc(stringFormats, func(f stringFormat) bool { return f.library == d && f.passes(e.Key, e.Value, bytesOf(e.Key)) }) {
					t.Fatalf("%s recognises %q with the value %q, but its prefilter rejects it", d.Name(), e.Key, e.Value)
				}
			}
			got, gotBy := Recognise(e)
			if want, wantBy := recogniseAny(e); gotBy != wantBy || !reflect.DeepEqual(got, want) {
				t.Fatalf("%q with the value %q:\ngot  %+v\nwant %+v", e.Key, e.Value, got, want)
			}
			e = Text(edit(x.entry.Key, other().Key), edit(x.entry.Value, other().Value))
			e.HasValue = random.IntN(20) > 0
		}
	}
	for d, f := range prefilters {
		if !f.never && !recognised[d] {
			t.Errorf("no example tests the prefilter of %s", d.Name())
		}
	}
}
