package draw

import (
	"testing"

	"dlock/lockcore/testdata/ostest"
)

func TestASCIIIsUsedWhereSymbolsWouldBeGarbled(t *testing.T) {
	for env, want := range map[string]bool{
		"":                                false,
		"LANG=zh_CN.UTF-8":                false,
		"LANG=de_DE.ISO-8859-1":           true,
		"LANG=en_US.UTF-8 LC_ALL=C":       true,
		"STY=1":                           true,
		"STY=1 LANG=ja_JP.UTF-8":          true,
		"STY=1 LANG=C LC_ALL=ko_KR.utf8":  true,
		"STY=1 LANG=en_US.UTF-8":          false,
		"STY=1 LANG=C.UTF-8":              false,
		"STY=1 LANG=kok_IN.UTF-8":         false,
		"STY=1 TMUX=/s":                   false,
		"TMUX=/s TERM=screen LANG=C.utf8": false,
	} {
		want = want && !ostest.Windows // its console takes Unicode in any locale
		if ASCIILocale(getenv(env)) != want {
			t.Errorf("%q: want ASCII: %v", env, want)
		}
	}
}
