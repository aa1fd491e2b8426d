package settings

import (
	"errors"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"
)

// tomlPieces matches texts in quotes, a comment, or a word.
const tomlPieces = `(?s)"""(?:\\.|[^\\])*?"{3,5}|'''.*?'{3,5}|"(?:\\[^\n]|[^"\\\n])*"|'[^'\n]*'|#[^\n]*|[\pL\pM\pN_-]+|\p{Zs}`

// tomlFileSetting matches a key that names a file, with a quoted value that has no slash.
const tomlFileSetting = `\b(?:\w+_file|cacert|cert|key|audit)[\t\p{Zs}]*=[\t\p{Zs}]*"[^"/\n]*[^"/\\\n]"`

// repairTOML rewrites what is not TOML but can mean only one thing. Lines keep their numbers.
// It must stay: dlock has accepted such config files, and a stored file opens in every later release.
func repairTOML(doc string) string {
	return regexp.MustCompile(tomlFileSetting+"|"+tomlPieces).ReplaceAllStringFunc(doc, repairPiece)
}

func repairPiece(piece string) string {
	switch first, _ := utf8.DecodeRuneInString(piece); {
	case first == '"' || first == '\'':
	case first == '#': // in whatever encoding
		return "#"
	case unicode.IsSpace(first): // a no-break space from a web page
		return " "
	case strings.Contains(piece, "="):
		key, path, _ := strings.Cut(piece, "=")
		return strings.TrimSpace(key) + " = " + windowsPath(strings.TrimSpace(path))
	case utf8.RuneCountInString(piece) < len(piece): // [profile.büro]
		return `"` + piece + `"`
	}
	return piece
}

// windowsPath doubles the backslashes of a file's name that was pasted as Windows shows it.
// To TOML "C:\Users" is a fault, and "C:\temp\new" has a tab and a newline.
func windowsPath(s string) string {
	if !strings.Contains(regexp.MustCompile(`\\(\\|u[[:xdigit:]]{4}|U[[:xdigit:]]{8})`).ReplaceAllString(s, ""), `\`) {
		return s
	}
	return strings.ReplaceAll(s, `\`, `\\`)
}

// tomlFault names the cause of a parser's complaint about a line, and repeats neither.
func tomlFault(complaint error, table []string, line string) error {
	mentions := func(words string) bool { return strings.Contains(complaint.Error(), words) }
	switch {
	case !utf8.ValidString(line):
		return errors.New("this line is not valid UTF-8; save the file as UTF-8")
	case mentions("already"):
		return errors.New("duplicate key or table; remove one of them")
	case strings.ContainsAny(line, "“”„‘’"):
		return errors.New(`this line has curly quotes; use "straight" ones`)
	case hasUnquotedGlob(table, line):
		return errUnquotedGlob
	case strings.Contains(line, `\`):
		return errors.New(`invalid TOML; in "double quotes" a backslash starts an escape, so double it or use 'single quotes'`)
	case strings.HasPrefix(strings.TrimSpace(line), "["):
		return errors.New(`invalid TOML; a profile begins with [profile.NAME], or [profile."a name with spaces"]`)
	}
	return errTOML
}
