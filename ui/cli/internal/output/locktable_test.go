package output

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/cli/internal/clitest"
	"dlock/ui/internal/document"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
)

func TestATokenIsShortenedOnce(t *testing.T) {
	for _, ascii := range []bool{false, true} {
		var o Options
		o.ASCII = ascii
		ellipsis := string(o.Fitter().Truncate("ab", 1))
		for _, token := range []string{"0f8fad5b-d9cb-469f-a165-70867728950f", "q83vEjRWeJCrze8SNFZ4kAq83vEj/WeJCrze8SNFZ4k"} {
			lock := &inspect.Lock{ID: inspect.ID{Key: "lock:x"}, State: inspect.Held, Owners: []inspect.Owner{{Token: token}}}
			for o.Width = 50; o.Width <= 100; o.Width++ {
				pg, out := &Page{Options: o}, new(strings.Builder)
				if err := pg.Locks(out, false, document.Part{Snapshot: inspect.Snapshot{Locks: []*inspect.Lock{lock}}}); err != nil {
					t.Fatal(err)
				}
				cell := strings.Fields(strings.Split(out.String(), "\n")[1])[2]
				head, tail, _ := strings.Cut(cell, ellipsis)
				if len(head) < 4 || len(tail) < 4 || !strings.HasPrefix(token, head) || !strings.HasSuffix(token, tail) {
					t.Errorf("%d columns: %s", o.Width, cell)
				}
			}
		}
	}
}

func TestOwnersAreCutOneByOne(t *testing.T) {
	two := []inspect.Owner{{Token: "11111111-d9cb-469f-a165-70867728950f"}, {Token: "22222222-d9cb-469f-a165-70867728950e"}}
	for _, c := range []struct {
		owners []inspect.Owner
		width  int
		want   text.Safe
	}{
		{two, 51, "11111111-d9c…0867728950f + 22222222-d9c…0867728950e"},
		{two, 40, "11111111-d9c…0867728950f + 222222…28950e"},
		{two, 30, "11111111-d9c…0867728950f + …"},
		{two, 13, "1111…950f + …"},
		{[]inspect.Owner{{Name: "worker-1"}, {Name: "worker-2"}}, 15, "worker-1 + wor…"},
		{[]inspect.Owner{{Name: "billing-worker-17"}}, 12, "billing-wor…"},
	} {
		l, out, o := &inspect.Lock{State: inspect.Split, Owners: c.owners}, new(bytes.Buffer), Options{}
		o.Width = 80
		table := Table{Columns: []Column{{owners: true}}}
		table.line(out, o, []int{c.width}, []Cell{{Text: lockdesc.HoldersOf(l).Cell(o.Format())}}, claimantsOf(o.Format(), lockdesc.HoldersOf(l)))
		if got := strings.TrimSpace(out.String()); got != string(c.want) {
			t.Errorf("%v in %d cells: %s, want %s", c.owners, c.width, got, c.want)
		}
	}
}

func TestATableHasTheTitlesOfTheLiveView(t *testing.T) {
	plain := &inspect.Lock{ID: inspect.ID{Key: "a"}, State: inspect.Held, Library: "unknown", Votes: inspect.Votes{Agree: 1, Of: 1}}
	other := &inspect.Lock{ID: inspect.ID{Key: "b"}, State: inspect.Unknown, Library: "redisson", Votes: inspect.Votes{Of: 1}}
	for _, c := range []struct {
		width int
		wide  bool
		locks []*inspect.Lock
		want  string
	}{
		{0, false, []*inspect.Lock{plain}, "STATE LOCK HOLDER TTL AGE"},
		{0, false, nil, "STATE LOCK HOLDER TTL AGE"},
		{100, false, nil, ""},
		{100, false, []*inspect.Lock{plain}, "STATE LOCK HOLDER TTL AGE"},
		{100, false, []*inspect.Lock{plain, other}, "STATE LOCK HOLDER TTL VOTES AGE LIBRARY"},
		{100, true, []*inspect.Lock{plain}, "STATE LOCK HOLDER TTL VOTES AGE WAITERS NODES FENCE IDLE LIBRARY KIND TOKEN FLAGS FINDINGS"},
	} {
		pg, out := &Page{Options: Options{Width: c.width}}, new(strings.Builder)
		if err := pg.Locks(out, c.wide, document.Part{Snapshot: inspect.Snapshot{Locks: c.locks}}); err != nil {
			t.Fatal(err)
		}
		head, _, _ := strings.Cut(out.String(), "\n")
		got := strings.Join(strings.Fields(head), " ")
		if got != c.want {
			t.Errorf("got %s, want %s", got, c.want)
		}
	}
}

func TestAStoreHasOnlyTheColumnsThatItCanFill(t *testing.T) {
	const first, last = "STATE LOCK HOLDER TTL AGE WAITERS", " LIBRARY KIND TOKEN FLAGS FINDINGS"
	for _, c := range []struct {
		store      dialect.Store
		deployment string
		wide       bool
		want       string
	}{
		{dialect.Etcd, "", false, first},
		{dialect.Etcd, "", true, first + " FENCE" + last},
		{dialect.Postgres, "", true, first + last},
		{dialect.Postgres, "eu", true, "STATE DEPLOYMENT LOCK HOLDER TTL VOTES AGE WAITERS NODES FENCE IDLE" + last},
	} {
		part := document.Part{Deployment: c.deployment, Target: inspect.Target{Store: c.store}}
		var out strings.Builder
		if err := new(Page).Locks(&out, c.wide, part); err != nil {
			t.Fatal(err)
		}
		got := strings.Join(strings.Fields(out.String()), " ")
		if got != c.want {
			t.Errorf("got %s, want %s", got, c.want)
		}
	}
}

func TestAPipedTableHasTheWordsOfTheTerminalUncut(t *testing.T) {
	const token = "5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa"
	s := clitest.Snapshot(1, []inspect.Lock{
		clitest.Lock("lock:a", inspect.Expiry{Never: true}, "web-1"),
		clitest.Lock("lock:b", clitest.ExpiresIn(time.Minute), token),
	})
	s.Locks[1].Owners[0].Name = ""
	table := func(width int) string {
		pg, out := &Page{Options: Options{Width: width}}, new(strings.Builder)
		if err := pg.Locks(out, false, document.Part{Snapshot: s}); err != nil {
			t.Fatal(err)
		}
		return strings.Join(strings.Fields(out.String()), " ")
	}
	piped := table(0)
	want := strings.Replace(table(100), "5d02c1f0-8a5…b7c6f1be8aa", token, 1)
	if piped != want || !strings.Contains(piped, token) || !strings.Contains(piped, " none ") {
		t.Errorf("got  %s\nwant %s", piped, want)
	}
}
