package demoview

import (
	"slices"

	"dlock/demo"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/screen"
)

const (
	fenceWidth = 5
	fencePad   = 2
	// fenceRoom is what the column takes of the screen's width.
	fenceRoom = fenceWidth + fencePad
	// maxShownFence is the highest token that fits the column. Those that are seeded from the clock are far higher.
	maxShownFence = 99_999
)

// showsFence reports whether the table of locks has the column FENCE on a screen of this width.
func (m *demoStatus) showsFence(width int) bool {
	// Such a sale is there to show what happens without fencing tokens.
	isUnfencedSale := isSale(&m.Status) && !m.modeInfo.Fenced
	if !m.hasWatchdog() || isUnfencedSale {
		return false
	}
	hasRoom := m.namesNodes(width - fenceRoom)
	return hasRoom && !slices.ContainsFunc(m.locks, lockRow.hasLongFence)
}

func (l lockRow) hasLongFence() bool {
	return slices.ContainsFunc(l.visits, func(x *demo.Visit) bool { return x.Fence > maxShownFence })
}

// holderFence is the holder's fencing token, or 0 if that is not known. The nodes can show a new hold before its
// visit begins, so a visit that has ended counts only if its worker died with the lock.
func (l lockRow) holderFence() int64 {
	for i, x := range slices.Backward(l.visits) {
		diedWithLock := x.Died && i == len(l.visits)-1
		if x.Worker == l.Holder && (x.To.IsZero() || diedWithLock) {
			return x.Fence
		}
	}
	return 0
}

func fenceColumn(sc *screen.Context) draw.Column[lockRow] {
	return draw.Column[lockRow]{
		Title: "FENCE", Width: fenceWidth, Pad: fencePad, Align: draw.Right,
		Cell: func(l lockRow) (draw.Style, text.Safe) {
			token := l.holderFence()
			if token == 0 {
				return sc.Plain, ""
			}
			return sc.Plain, words.Number(token)
		},
	}
}

func (m *demoStatus) fenceTopic() text.Safe {
	const topic = "FENCE: each new holder gets a higher fencing token, so a database can reject a former holder's writes. "
	if m.modeInfo.Fenced {
		return topic + "In this mode, the database checks the tokens."
	}
	return topic + "In this mode, the database ignores the tokens."
}
