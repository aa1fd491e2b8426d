package text

import "strings"

// Shell writes a dlock command as one line that can be pasted into sh, bash, zsh
// or fish. An argument of harmless characters stays as it is; other printable
// text stands in single quotes; what is not printable, or would itself be taken
// for a quoted argument, stands in the form of [Quote] within single quotes,
// which dlock reads with [Unquote] wherever it takes a key or a token. The
// line is fit for a terminal; show it with [Escaped].
//
// On Windows the line is for cmd.exe, PowerShell and Git Bash instead.
func Shell(args ...string) string {
	words := make([]string, len(args))
	for i, a := range args {
		if onWindows {
			words[i] = windowsWord(a)
		} else {
			words[i] = shellWord(a)
		}
	}
	return strings.Join(words, " ")
}

func shellWord(arg string) string {
	if isBareWord(arg) {
		return arg
	}
	return singleQuotedArgument(arg)
}

func isBareWord(arg string) bool {
	return arg != "" && arg != "%self" && strings.IndexFunc(arg, needsShellQuotes) < 0 // fish expands %self
}

func isInDoubleQuotes(arg string) bool {
	return len(arg) >= 2 && arg[0] == '"' && arg[len(arg)-1] == '"'
}

func singleQuotedArgument(arg string) string {
	if isInDoubleQuotes(arg) || !printable(arg) {
		arg = Quote(arg)
	}
	return SingleQuoted(arg)
}

// SingleQuoted quotes any bytes as one word for sh, bash, zsh and fish. Within single quotes, fish takes a backslash
// before a quote or another backslash for an escape and the others do not, so such a backslash goes outside the quotes.
func SingleQuoted(s string) string {
	if s == "" {
		return "''"
	}
	var b strings.Builder
	quoted := false
	for i := range len(s) {
		escapesInFish := s[i] == '\\' && (i+1 == len(s) || s[i+1] == '\\' || s[i+1] == '\'')
		outside := s[i] == '\'' || escapesInFish
		if outside == quoted {
			b.WriteByte('\'')
			quoted = !quoted
		}
		if outside {
			b.WriteByte('\\')
		}
		b.WriteByte(s[i])
	}
	if quoted {
		b.WriteByte('\'')
	}
	return b.String()
}

func needsShellQuotes(r rune) bool {
	switch {
	case 'a' <= r && r <= 'z', 'A' <= r && r <= 'Z', '0' <= r && r <= '9':
		return false
	default:
		return !strings.ContainsRune("-_./:,@%+", r)
	}
}
