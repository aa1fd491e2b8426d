package settings

import (
	"fmt"
	"os"
	"runtime"
	"strings"

	"dlock/lockcore/node"
	"dlock/ui/internal/reach"
)

// maxPassword is far beyond any password: Redis takes none of that size in
// practice, and whatever is longer is another file.
const maxPassword = 64 << 10

// passwordSource says where one of the passwords can come from.
type passwordSource struct {
	name              string // in the list of settings
	variable, fileVar string
	keyEnv, keyFile   string // of the profile
	lastVar           string // a variable of other programs, after the profile
	to                *string
	changing          *node.PasswordSource
	spaced            *string
}

// SpacedPasswords names the files whose password ends with a space, which an editor does not show. That space is sent,
// since it may belong to the password.
type SpacedPasswords struct{ server, sentinel string }

// Hint returns what to append to the error of a node that has rejected the login, or "".
func (p SpacedPasswords) Hint() (hint string) {
	for _, file := range []string{p.server, p.sentinel} {
		if file != "" {
			hint += "; the password in " + file + " ends with a space"
		}
	}
	return hint
}

// resolvePasswords reads the passwords that no URL has.
func (s *Settings) resolvePasswords() error {
	sources := []passwordSource{
		{"password", "DLOCK_PASSWORD", "DLOCK_PASSWORD_FILE", keyPasswordEnv,
			keyPasswordFile, "REDISCLI_AUTH", &s.Password, &s.PasswordSource, &s.Spaced.server},
		{"sentinel-password", "DLOCK_SENTINEL_PASSWORD", "DLOCK_SENTINEL_PASSWORD_FILE", keySentinelPasswordEnv,
			keySentinelPasswordFile, "", &s.SentinelPassword, &s.sentinelSource, &s.Spaced.sentinel},
	}
	for _, source := range sources {
		if source.name == "password" && s.Askpass {
			s.origins[source.name] = Origin{FromPrompt, "--askpass"}
			continue
		}
		if source.name == "password" && s.commandCounts(source) {
			if err := s.resolvePasswordCommand(); err != nil {
				return err
			}
			continue
		}
		value, from, err := s.readPassword(source)
		if err != nil {
			return err
		}
		*source.to = value
		if value != "" {
			s.origins[source.name] = from
		}
	}
	return nil
}

// commandCounts reports whether the password comes from a command. Only the option goes
// before the variables with a password or its file.
func (s *Settings) commandCounts(source passwordSource) bool {
	if s.passwordCommand == "" {
		return false
	}
	return s.From("password-command").Kind == FromFlag || s.env.First(source.variable, source.fileVar) == ""
}

func (s *Settings) resolvePasswordCommand() error {
	from := s.From("password-command")
	for _, key := range []string{keyPasswordEnv, keyPasswordFile} {
		if _, has := s.chosen[key]; has && from.Kind == FromProfile {
			return fmt.Errorf("%s: set password_command or %s, not both", from, key)
		}
	}
	s.PasswordSource = reach.Command(s.passwordCommand, s.Runner(), s.passwordTTL)
	s.origins["password"] = from
	return s.trusted(from)
}

// changingFile reads a password's file, and has it read again for each connection. A pipe
// can be read only once.
func (s *Settings) changingFile(source passwordSource, name, what string) (string, error) {
	first, err := s.PasswordFile(name, what)
	if info, gone := os.Stat(name); err == nil && gone == nil && info.Mode().IsRegular() {
		*source.changing = reach.Reread(first, func() (string, error) {
			password, _, err := readPasswordFile(name, what)
			return password, err
		})
	}
	return first, err
}

func (s *Settings) readPassword(source passwordSource) (string, Origin, error) {
	if value := s.env[source.variable]; value != "" {
		return value, Origin{FromEnv, source.variable}, nil
	}
	if file := s.env[source.fileVar]; file != "" {
		what := "the file named by " + source.fileVar
		value, err := s.changingFile(source, file, what)
		source.checkEnd(value, what)
		return value, Origin{FromEnv, source.fileVar}, err
	}

	byEnv, hasEnv := s.entry(source.keyEnv, reaching)
	byFile, hasFile := s.entry(source.keyFile, reaching)
	switch {
	case hasEnv && hasFile:
		return "", Origin{}, fmt.Errorf("%s: set %s or %s, not both", byFile.from, source.keyEnv, source.keyFile)
	case hasEnv:
		value := s.env.First(byEnv.values[0])
		if value == "" {
			return "", Origin{}, fmt.Errorf("%s: the variable named by %s is not set", byEnv.from, source.keyEnv)
		}
		return value, byEnv.from, nil
	case hasFile:
		what := byFile.from.where + ": the file named by " + source.keyFile
		value, err := s.changingFile(source, s.path(byFile.values[0]), what)
		source.checkEnd(value, "the profile's "+source.keyFile)
		return value, byFile.from, err
	}
	return s.env[source.lastVar], Origin{FromEnv, source.lastVar}, nil
}

func (source passwordSource) checkEnd(password, file string) {
	if strings.TrimRight(password, " \t") != password {
		*source.spaced = file
	}
}

// PasswordFile reads a password from a file, without the line breaks at its end. what names the file in
// errors, since name may be the password itself by mistake. A world-readable file is accepted,
// since containers get their secrets that way, and causes a warning when nodes are opened.
func (s *Settings) PasswordFile(name, what string) (string, error) {
	password, info, err := readPasswordFile(name, what)
	if err == nil && runtime.GOOS != "windows" && info.Mode().Perm()&0o004 != 0 {
		s.Exposed = append(s.Exposed, what)
	}
	return password, err
}

func readPasswordFile(name, what string) (string, os.FileInfo, error) {
	data, info, err := ReadSmall(name, maxPassword)
	if err != nil {
		return "", nil, fmt.Errorf("%s cannot be read: %s", what, OSReason(err))
	}
	password := strings.TrimRight(string(data), "\r\n")
	if password == "" {
		return "", nil, fmt.Errorf("%s is empty", what)
	}
	return password, info, nil
}
