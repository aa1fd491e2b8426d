package dialect

import (
	"strings"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
)

func TestWhichHashIsOneHolder(t *testing.T) {
	for _, c := range []struct {
		key, prefix  string
		cut, isWhole bool
		owner        string
	}{
		{key: "lock:order:1", isWhole: true, owner: "worker-2"},
		{key: "mutex:1", prefix: "mutex:", isWhole: true, owner: "worker-2"},
		{key: "lock:db:password", isWhole: true},
		{key: "lock:order:1", cut: true},
		{key: "order:1", prefix: "order:"},
		{key: "order:1:lock"},
	} {
		e := Entry{Key: c.key, Type: "hash", Items: []Item{{"owner", "worker-2"}}, Cut: c.cut}
		d, by := Libraries{Prefix: c.prefix}.Recognise(e)
		if IsWholeHash(by, d) != c.isWhole || c.isWhole && d.Holders[0].Owner != c.owner {
			t.Errorf("%+v: %+v", c, d)
		}
	}
}

func TestAWholeHashIsDeletedOnlyIfUnchanged(t *testing.T) {
	labtest.EachKind(t, func(t *testing.T, kind lab.Kind) {
		c := labtest.Client(t, labtest.Start(t, lab.Config{Nodes: 1, Kind: kind}).Nodes()[0])
		for change, want := range map[string]Effect{
			"PING":                     Deleted,
			"HSET lock:h owner b":      Other,
			"HSET lock:h more 1":       Other,
			"HDEL lock:h count":        Other,
			"EXPIRE lock:h 7200":       Anew,
			"PERSIST lock:h":           Anew,
			"SET lock:h another-token": OtherType,
			"DEL lock:h":               Gone,
		} {
			do(t, c, "DEL", "lock:h")
			do(t, c, "HSET", "lock:h", "owner", "a", "count", "\x00\xff")
			do(t, c, "EXPIRE", "lock:h", "3600")
			e := entryOn(t, c, "lock:h")
			d, by := Libraries{}.Recognise(e)
			release, err := by.Release(e, d.Holders[0])
			if err != nil {
				t.Fatal(err)
			}
			release, _ = release.Unchanged(time.Hour)

			do(t, c, strings.Fields(change)...)
			got, err := release.Run(t.Context(), c)
			isGone := c.Exists(t.Context(), "lock:h").Val() == 0
			if err != nil || got != want || isGone != (want == Deleted || want == Gone) {
				t.Errorf("after %s: effect %d, want %d; gone %v; %v", change, got, want, isGone, err)
			}
		}
	})
}
