package screen

import (
	"testing"

	"dlock/ui/internal/text"
)

func TestHoldersOnOneScreenHaveDifferentColoursWhileOthersComeAndGo(t *testing.T) {
	c, first := new(HolderColours), make(map[text.Safe]int)
	for frame := range 100 {
		drawn := make(map[int]text.Safe)
		for _, name := range []text.Safe{"worker-2", "leader", "cron:" + text.Count(frame), "api:" + text.Count(frame/7)} {
			i := c.Index(name)
			if drawn[i] != "" {
				t.Fatalf("frame %d: %s has the colour of %s", frame, name, drawn[i])
			}
			before, known := first[name]
			if known && before != i {
				t.Fatalf("frame %d: %s changed its colour", frame, name)
			}
			drawn[i], first[name] = name, i
		}
	}
}

func TestALabelIsTheShortestEndThatNoOtherClientHas(t *testing.T) {
	var c HolderColours
	want := map[text.Safe]text.Safe{
		"10.2.4.17": ".4.17", "10.2.5.17": ".5.17", "10.2.4.18": ".18", "127.0.0.1:50412": ":50412", "fd00::2a": ":2a", "unix socket": "unix socket",
	}
	for address := range want {
		c.Index(address)
	}
	for address, label := range want {
		if c.Label(address) != label {
			t.Errorf("%s has the label %s, want %s", address, c.Label(address), label)
		}
	}
}

func TestFewColoursAreNotSharedWhileOneIsFree(t *testing.T) {
	c := HolderColours{Colours: 4}
	for frame := range 20 {
		if c.Index("leader")%c.Colours == c.Index("cron:"+text.Count(frame))%c.Colours {
			t.Fatalf("frame %d: two holders have one colour", frame)
		}
	}
}
