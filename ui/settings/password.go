package settings

import (
	"fmt"
	"runtime"
	"strings"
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
}

// resolvePasswords reads the passwords that no URL has.
func (s *Settings) resolvePasswords() error {
	sources := []passwordSource{
		{"password", "DLOCK_PASSWORD", "DLOCK_PASSWORD_FILE", keyPasswordEnv, keyPasswordFile, "REDISCLI_AUTH", &s.Password},
		{"sentinel-password", "DLOCK_SENTINEL_PASSWORD", "DLOCK_SENTINEL_PASSWORD_FILE", keySentinelPasswordEnv, keySentinelPasswordFile, "", &s.SentinelPassword},
	}
	for _, source := range sources {
		if source.name == "password" && s.Askpass {
			s.origins[source.name] = Origin{FromPrompt, "--askpass"}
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

func (s *Settings) readPassword(source passwordSource) (string, Origin, error) {
	if value := s.env[source.variable]; value != "" {
		return value, Origin{FromEnv, source.variable}, nil
	}
	if file := s.env[source.fileVar]; file != "" {
		value, err := s.PasswordFile(file, "the file that "+source.fileVar+" names")
		return value, Origin{FromEnv, source.fileVar}, err
	}
	byEnv, hasEnv := s.entry(source.keyEnv, reaching)
	byFile, hasFile := s.entry(source.keyFile, reaching)
	switch {
	case hasEnv && hasFile:
		return "", Origin{}, fmt.Errorf("%s: give %s or %s, not both", byFile.from, source.keyEnv, source.keyFile)
	case hasEnv:
		value := s.env[byEnv.values[0]]
		if value == "" {
			return "", Origin{}, fmt.Errorf("%s: the variable that %s names is not set", byEnv.from, source.keyEnv)
		}
		return value, byEnv.from, nil
	case hasFile:
		value, err := s.PasswordFile(s.path(byFile.values[0]), byFile.from.where+": the file that "+source.keyFile+" names")
		return value, byFile.from, err
	}
	return s.env[source.lastVar], Origin{FromEnv, source.lastVar}, nil
}

// PasswordFile reads a password from a file; a newline at its end is no part of
// it. what names the file in errors, since the name may be the password itself
// by mistake. A file that everybody can read is taken, since that is how
// containers are given their secrets, and is told once nodes are opened.
func (s *Settings) PasswordFile(name, what string) (string, error) {
	data, info, err := ReadSmall(name, maxPassword)
	if err != nil {
		return "", fmt.Errorf("%s cannot be read: %s", what, OSReason(err))
	}
	password := strings.TrimSuffix(strings.TrimSuffix(string(data), "\n"), "\r")
	if password == "" {
		return "", fmt.Errorf("%s is empty", what)
	}
	if runtime.GOOS != "windows" && info.Mode().Perm()&0o004 != 0 {
		s.Exposed = append(s.Exposed, what)
	}
	return password, nil
}
