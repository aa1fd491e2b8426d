package record

import (
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
)

func TestARecordedUndoIsDoneIfItRestoredTheLock(t *testing.T) {
	for text, want := range map[string]bool{
		"undo: restored on 1 of 1 nodes": true, "undo: put back on 1 of 1 nodes": true, "undo: not restored; too late": false,
	} {
		m := summing{out: &Summary{}, releases: map[string][]*Release{}}
		m.acted(inspect.Event{Kind: inspect.Operator, Key: "a", Text: text})
		if got := m.releases["a"][0].Done; got != want {
			t.Errorf("%q: done is %t", text, got)
		}
	}
}

func TestAReleaseOfAHiddenValueGetsTheTokenOfTheHoldThatItEnded(t *testing.T) {
	at := time.Unix(1_800_000_000, 0)
	release := &Release{At: at, Done: true, Names: dialect.IsHidden}
	m := summing{releases: map[string][]*Release{"a": {release}}}
	m.saw("a", dialect.HideHashes(dialect.Mask("earlier")))
	if !release.Seen || release.Token != "" {
		t.Errorf("before the end of a hold: %+v", release)
	}

	ended := Hold{Token: dialect.HideHashes(dialect.Mask("later")), From: at.Add(-time.Minute)}
	m.attributeToRelease("a", &ended, at, at)
	if release.Token != ended.Token || ended.Ended != inspect.Operator {
		t.Errorf("%+v ended %+v", release, ended)
	}
}

func TestAReleaseWithoutAHashGetsTheTokenOfTheHoldThatItEnded(t *testing.T) {
	at := time.Unix(1_800_000_000, 0)
	release := &Release{At: at, Done: true, NamesAny: true}
	m := summing{releases: map[string][]*Release{"a": {release}}}
	m.saw("a", "web-1:4711")
	earlier := Hold{Token: "web-1:4711", From: at.Add(-2 * time.Hour)}
	m.attributeToRelease("a", &earlier, at.Add(-time.Hour), at.Add(-time.Hour))
	if !release.Seen || release.Token != "" || earlier.Ended == inspect.Operator {
		t.Errorf("%+v ended %+v", release, earlier)
	}

	ended := Hold{Token: "web-2:4711", From: at.Add(-time.Minute)}
	m.attributeToRelease("a", &ended, at, at)
	if release.Token != ended.Token || ended.Ended != inspect.Operator {
		t.Errorf("%+v ended %+v", release, ended)
	}
}

func TestAReleaseUnderAMaskedKeyIsMatchedToItsLock(t *testing.T) {
	const key = "lock:sync:postgres://etl:Plum@db/shop"
	masked := dialect.MaskName(key)
	m := newSumming()
	m.hasMaskedReleases = true
	m.releases[masked] = []*Release{{Key: masked, Names: func(token string) bool { return token == "t" }}}
	m.saw("lock:sync:postgres://etl:Pear@db/shop", "t")
	m.saw(key, "t")
	if found := m.releases[key]; len(found) != 1 || !found[0].Seen || found[0].Key != key || len(m.releases) != 1 {
		t.Errorf("%+v", m.releases)
	}
}
