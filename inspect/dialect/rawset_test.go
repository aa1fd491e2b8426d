package dialect

import (
	"strings"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
)

func TestAWholeSetIsDeletedOnlyIfUnchanged(t *testing.T) {
	const set, sorted = "SADD lock:s a b", "ZADD lock:s 0.1 a 2 b"
	labtest.EachKind(t, func(t *testing.T, kind lab.Kind) {
		c := labtest.Client(t, labtest.Start(t, lab.Config{Nodes: 1, Kind: kind}).Nodes()[0])
		for _, one := range []struct {
			setup, changes string
			want           Effect
		}{
			{set, "PING", Deleted},
			{set, "SADD lock:s c", Other},
			{set, "SADD lock:s c;SREM lock:s a", Other},
			{set, "EXPIRE lock:s 7200", Anew},
			{set, "DEL lock:s", Gone},
			{sorted, "PING", Deleted},
			{sorted, "ZADD lock:s 3 b", Other},
			{sorted, "ZREM lock:s b", Other},
			{sorted, "DEL lock:s;" + set, OtherType},
		} {
			do(t, c, "DEL", "lock:s")
			do(t, c, strings.Fields(one.setup)...)
			do(t, c, "EXPIRE", "lock:s", "3600")
			e := entryOn(t, c, "lock:s")
			d, by := Libraries{AnyCollection: true}.Recognise(e)
			release, err := by.Release(e, d.Holders[0])
			if err != nil {
				t.Fatal(err)
			}
			release, _ = release.Unchanged(time.Hour)

			for change := range strings.SplitSeq(one.changes, ";") {
				do(t, c, strings.Fields(change)...)
			}
			got, err := release.Run(t.Context(), c)
			isGone := c.Exists(t.Context(), "lock:s").Val() == 0
			if err != nil || got != one.want || isGone != (got == Deleted || got == Gone) {
				t.Errorf("%+v: effect %d; gone %v; %v", one, got, isGone, err)
			}
		}
	})
}
