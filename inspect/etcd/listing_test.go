package etcd

import (
	"fmt"
	"slices"
	"testing"

	"dlock/inspect"
	"dlock/inspect/access"
	"dlock/lockcore/consensus"
)

func TestNamesThatLookLikeLeasesAreListedWithoutLeases(t *testing.T) {
	r := newRig(t)
	lease, _ := r.hold()
	r.put(put{Key: fmt.Append(nil, "ks/locks/", lease), Lease: lease})
	want := []string{"ks/locks"}
	// The second round has more keys than one batch, and than the first page of a queue.
	for _, count := range []int{3, 150} {
		var orders []put
		for n := len(want); n <= count; n++ {
			key := fmt.Sprint("/locks/order/", 202701080000+n)
			orders = append(orders, put{[]byte(key), []byte("web-1:4242"), lease})
			want = append(want, key)
		}
		r.put(orders...)
		slices.Sort(want)

		for _, url := range []string{r.node.URL(), r.withoutLeases()} {
			snap, err := r.open(url, access.Options{}).Look(t.Context())
			r.must(err)
			var got []string
			for _, l := range snap.Locks {
				if l.State != inspect.Held {
					t.Errorf("%s is %s", l.ID.Key, l.State)
				}
				got = append(got, l.ID.Key)
			}
			slices.Sort(got)
			if !slices.Equal(got, want) {
				t.Errorf("%s lists %d of %d locks: %q", url, len(got), len(want), got)
			}
		}
	}
}

func TestAKeyThatIsGoneAfterTheListingIsLeftOut(t *testing.T) {
	r := newRig(t)
	lease, _ := r.hold()
	r.put(put{[]byte("jobs/stays"), []byte("web-1"), lease})
	s := &server{client: r.client, width: 1}

	got, err := s.readAgain(t.Context(), []consensus.KV{{Key: []byte("jobs/gone")}, {Key: []byte("jobs/stays")}})
	r.must(err)
	if len(got) != 1 || string(got[0].Key) != "jobs/stays" || got[0].Lease != lease {
		t.Errorf("%+v", got)
	}
}
