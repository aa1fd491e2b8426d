package text_test

import (
	"strings"
	"testing"

	"dlock/ui/internal/text"
)

func TestHiddenFindsWhatNobodySees(t *testing.T) {
	for name, want := range map[string]string{
		"nightly\r":              "U+000D (carriage return) at the end",
		"nightly\n":              "U+000A (line feed) at the end",
		"nightly\t":              "U+0009 (tab) at the end",
		"nightly ":               "U+0020 (space) at the end",
		" nightly":               "U+0020 (space) at the start",
		" ":                      "U+0020 (space)",
		"nightly\u00a0":          "U+00A0 (no-break space) at the end",
		"\u3000nightly":          "U+3000 (ideographic space) at the start",
		"nightly\u2009":          "U+2009 at the end",
		"nightly\u2800":          "U+2800 at the end",
		"nightly\u0085":          "U+0085 at the end",
		"night\tly":              "U+0009 (tab)",
		"night\x00ly":            "U+0000 (NUL)",
		"night\x7fly":            "U+007F",
		"night\u2028ly":          "U+2028",
		"night\u200bly":          "U+200B (zero-width space)",
		"night\u200dly":          "U+200D (zero-width joiner)",
		"night\u200cly":          "U+200C (zero-width non-joiner)",
		"nightly\u200d":          "U+200D (zero-width joiner)",
		"night\u2060ly":          "U+2060 (word joiner)",
		"night\u00adly":          "U+00AD (soft hyphen)",
		"night\u034fly":          "U+034F",
		"night\u3164ly":          "U+3164",
		"\ufeffnightly":          "U+FEFF (byte order mark)",
		"night\ufeffly":          "U+FEFF (byte order mark)",
		"night\u202ely":          "U+202E (text direction)",
		"nightly\u200f":          "U+200F (text direction)",
		"\u2066nightly\u2069":    "U+2066 (text direction)",
		"nightly\ufe0f":          "U+FE0F",
		"nightly1\ufe0f":         "U+FE0F",
		"nightly\U000E0041":      "U+E0041",
		"nightly\U000E0100":      "U+E0100",
		"می\u200c":               "U+200C (zero-width non-joiner)",
		"👩\u200d":                "U+200D (zero-width joiner)",
		"nightly\xff":            "the byte 0xff, which is not UTF-8",
		"night\xc3ly":            "the byte 0xc3, which is not UTF-8",
		"nightly\xed\xa0\x80":    "the byte 0xed, which is not UTF-8",
		"nightly\xef\xbb":        "the byte 0xef, which is not UTF-8",
		"orders:42 \r":           "U+000D (carriage return) at the end",
		"orders:42\u200b ":       "U+200B (zero-width space)",
		"\u202anight\u202cly \t": "U+202A (text direction)",
	} {
		if got := text.Hidden(name); !strings.Contains(got, want) {
			t.Errorf("%q has %q, want %q", name, got, want)
		}
	}
}

func TestOrdinaryNamesHideNothing(t *testing.T) {
	for _, name := range []string{
		"nightly", "orders:42", "a b  c", "{orders}:42", "/var/lock/x.lock", `C:\jobs\a "b" 'c'`, "-n", "--help", "*", "a\u00a0b", "夜間\u3000バッチ",
		"Prüfung", "Pru\u0308fung", "заказы", "παραγγελίες", "הזמנות", "שָׁלוֹם", "طلبات", "می\u200cخواهم", "注文", "주문", "สั่งซื้อ", "Đơn hàng",
		"क्\u200dष", "ക്\u200dഷ", "ශ්\u200dරී", "ᠮᠣᠩᠭᠣᠯ\u180eᠠ", "\u0601٤٢", "葛\U000E0100飾区",
		"🔒", "👩\u200d💻", "👩🏽\u200d💻", "❤\ufe0f", "❤\ufe0f\u200d🔥", "🏳\ufe0f\u200d🌈",
		"👨\u200d👩\u200d👧", "1\ufe0f\u20e3", "🇩🇪", "🏃\u200d♀\ufe0f", "ℹ\ufe0f", "‼\ufe0f",
		"🏴\U000E0067\U000E0062\U000E0065\U000E006E\U000E0067\U000E007F",
	} {
		if got := text.Hidden(name); got != "" {
			t.Errorf("%q is said to have %s", name, got)
		}
	}
}

func TestSpacesAtTheEndsOfANameAreSeen(t *testing.T) {
	for name, want := range map[string]text.Safe{
		"lock:a b": "lock:a b", "lock:a ": `lock:a\x20`, "  lock:a  ": `\x20\x20lock:a\x20\x20`, " ": `\x20`, "": "",
		"lock:a\u00a0": `lock:a\u00a0`, "lock:a\r": `lock:a\r`,
		" 123456789 ": `\x20123456789… (+1 bytes)`,
	} {
		if got := text.CleanName(name, 10); got != want {
			t.Errorf("%q is shown as %q, want %q", name, got, want)
		}
	}
}
