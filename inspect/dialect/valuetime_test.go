package dialect

import (
	"testing"
	"time"
)

func TestWhichTimesTellAnAge(t *testing.T) {
	then := time.Unix(1798139662, 0) // 2026-12-24T19:14:22Z
	now := then.Add(24 * time.Hour)
	const never = -1
	for value, later := range map[string]time.Duration{
		"1798139662":                              0,
		"i:1798139662;":                           0,
		"ana::1798139662500":                      time.Second / 2,
		"1798139662.25::ana":                      time.Second / 4,
		"ana|2026-12-24T20:14:22+01:00":           0,
		"2026-12-24 11:14:22 -0800 PST":           0,
		`{"lockedAt":"2026-12-24T19:14:22.000Z"}`: 0,
		`{"pid":7,"ts":1798139662}`:               0,
		"ADDED:2026-12-24T19:14:22Z@pod-7":        0,
		"ana:1798139662:1798139722":               time.Minute,
		"2026-12-24 19:14:22":                     12 * time.Hour, // in any zone

		"web-1:812:1798139662":             never, // the process may have begun then
		"worker-1798139662000":             never,
		`{"pid":7,"startedAt":1798139662}`: never,
		`{"order":{"time":1798139662}}`:    never,
		`{"userId":1798139662}`:            never,
		"1512345678":                       never, // an id
		"1798139662000000123":              never,
		"1798130000":                       never, // what is locked
		"4a4e9cb1ffce11f181680242ac11000c": never, // redis-py began to wait then
		"812:0.12345600 1798139662:17":     never, // made once for many holds
	} {
		const key = "lock:slot:1798130000"
		d, by := Recognise(Text(key, value))
		at, _ := HeldBy(by, key, d.Holders[0], now)
		if at.IsZero() != (later == never) || later != never && at.Sub(then) != later {
			t.Errorf("%s, of %s: held by %v", value, d.Library, at)
		}
	}
}

func TestReadingAValueNeedsNoMemory(t *testing.T) {
	for _, value := range []string{"1", "web-1:812", "ana::1798139662", "Ana_0F8FAD5BD9CB469FA16570867728950E", "M7OCnc8OFqP3PROdhZQ98A=="} {
		if n := testing.AllocsPerRun(10, func() { readValue("lock:a", value); Chosen(value) }); n > 0 {
			t.Errorf("%s: %v allocations", value, n)
		}
	}
}

func FuzzReadValue(f *testing.F) {
	for _, value := range []string{"2026-12-24 11:14:22.5 -0800 PST", `s:3:"a:1";`, `{"user":{"name":"a"},"at":1798139662.5}`, "7@a.b.c.d", "by=a"} {
		for n := range len(value) + 1 {
			f.Add(value[:n])
		}
	}
	f.Fuzz(func(t *testing.T, value string) {
		if s := readValue("lock:a", value); !legible(s.Owner) || !s.Since.IsZero() && !plausible(s.Since) {
			t.Errorf("%+v", s)
		}
	})
}
