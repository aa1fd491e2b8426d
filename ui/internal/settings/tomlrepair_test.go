package settings

import (
	"fmt"
	"strings"
	"testing"
)

func TestSlipsInTOML(t *testing.T) {
	for doc, want := range map[string]string{
		"[profile.büro]\ndb = 1":            "büro:map[db:1]",
		`cacert = "C:\Users\ana\ca.pem"`:    `cacert:C:\Users\ana\ca.pem]`,
		`password_file = "C:\temp\new"`:     `file:C:\temp\new]`,
		`key = "\\server\share\k"`:          `key:\\server\share\k]`,
		`key = "C:\\temp\\b\u00fcro"`:       `key:C:\temp\büro]`,
		`key = "a\"b" # "`:                  `key:a"b]`,
		`via = 'ü # key = "a\b"'`:           `via:ü # key = "a\b"]`,
		"via = \"\"\"\nü \" # x\"\"\"":      `via:ü " # x]`,
		"key\u00a0=\u00a0\"C:\\temp\"":      `key:C:\temp]`,
		"db\u00a0= 1 # B\xfcro":             "db:1",
		"\ntag = \"B\xfcro\"":               "2 this line is not valid UTF-8",
		"tag = “PROD”":                      "curly quotes",
		`password_command = "C:\Users\get"`: "backslash",
		"[profile.a b]":                     "with spaces",
		"[a]\n[a]":                          "duplicate key",
	} {
		root, _, line, err := parseTOML([]byte(doc))
		if got := fmt.Sprint(root, line, err); !strings.Contains(got, want) {
			t.Errorf("%s: %s, want %s", doc, got, want)
		}
	}
}
