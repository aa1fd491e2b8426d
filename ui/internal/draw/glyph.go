package draw

import (
	"runtime"
	"strings"

	"dlock/ui/internal/charset"
	"dlock/ui/internal/text"
)

// Glyphs is a set of characters, each one cell wide. In locales that draw
// some of the Unicode set two cells wide the ASCII set keeps columns straight.
type Glyphs struct {

	// one node's answer about a lock
	This, Other, Free, Silent, Unknown text.Safe
	// states and flags
	Split, NoExpiry, Stuck, Partial, Expiring, Leftover, Degraded, Held, Gone, Renewing text.Safe
	// chrome
	Cursor, Dash, Vert, TopLeft, TopRight, BottomLeft, BottomRight text.Safe
	Caret, Arrow, Back, Up, Down, UpDown, AtLeast, Dot             text.Safe

	// the round corners of panes
	tl, tr, bl, br text.Safe
	// the order of a sorted column
	Rising, Falling text.Safe
	// lanes
	Hold, Begin, Renewed, Less, More, Stopped, Brief, Several text.Safe
	// a folded group, and the heights of a sparkline from none to most
	Group, Levels text.Safe
	// one client in a queue
	Waiter text.Safe
	// the end of what was cut
	Ellipsis text.Safe
}

func unicodeGlyphs() Glyphs {
	return Glyphs{
		This:        "●",
		Other:       "◆",
		Free:        "○",
		Silent:      "✗",
		Unknown:     "?",
		Split:       "◆",
		NoExpiry:    "∞",
		Stuck:       "■",
		Partial:     "□",
		Expiring:    "▼",
		Leftover:    "◇",
		Degraded:    "▲",
		Held:        "●",
		Gone:        "○",
		Renewing:    "↻",
		Cursor:      ">",
		Dash:        "─",
		Vert:        "│",
		tl:          "╭",
		tr:          "╮",
		bl:          "╰",
		br:          "╯",
		TopLeft:     "┌",
		TopRight:    "┐",
		BottomLeft:  "└",
		BottomRight: "┘",
		Caret:       "_",
		Arrow:       "→",
		Back:        "←",
		Up:          "↑",
		Down:        "↓",
		UpDown:      "↑↓",
		AtLeast:     "≥",
		Dot:         "·",
		Rising:      "▲",
		Falling:     "▼",
		Hold:        "━",
		Begin:       "┣",
		Renewed:     "┿",
		Less:        "↓",
		More:        "↑",
		Stopped:     "░",
		Brief:       "▪",
		Several:     "▒",
		Ellipsis:    ellipsis,
		Group:       "▸",
		Levels:      "▁▂▃▄▅▆▇",
		Waiter:      "▮",
	}
}

func asciiGlyphs() Glyphs {
	return Glyphs{
		This:        "#",
		Other:       "!",
		Free:        ".",
		Silent:      "x",
		Unknown:     "?",
		Split:       "!",
		NoExpiry:    "@",
		Stuck:       "=",
		Partial:     "%",
		Expiring:    "v",
		Leftover:    "'",
		Degraded:    "-",
		Held:        "#",
		Gone:        ".",
		Renewing:    "+",
		Cursor:      ">",
		Dash:        "-",
		Vert:        "|",
		tl:          "+",
		tr:          "+",
		bl:          "+",
		br:          "+",
		TopLeft:     "+",
		TopRight:    "+",
		BottomLeft:  "+",
		BottomRight: "+",
		Caret:       "_",
		Arrow:       ">",
		Back:        "<",
		Up:          "up",
		Down:        "dn",
		UpDown:      "up dn",
		AtLeast:     ">=",
		Dot:         "-",
		Rising:      "^",
		Falling:     "v",
		Hold:        "=",
		Begin:       "[",
		Renewed:     "+",
		Less:        "v",
		More:        "^",
		Stopped:     ":",
		Brief:       "*",
		Several:     "%",
		Ellipsis:    "~",
		Group:       "+",
		Levels:      "_.:=#",
		Waiter:      "|",
	}
}

// ASCIILocale reports whether the locale says that the terminal does not
// take UTF-8. A locale that is not set at all says nothing: many containers
// and remote shells have none, on terminals that are fine. GNU screen is the exception.
func ASCIILocale(getenv func(string) string) bool {
	if runtime.GOOS == "windows" {
		return false
	}
	locale := charset.Locale(getenv)
	isUTF8 := strings.Contains(locale, "utf-8") || strings.Contains(locale, "utf8")
	return locale != "" && !isUTF8 || charset.IsGarbledByScreen(getenv)
}
