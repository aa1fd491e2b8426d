package settings

import (
	"cmp"
	"fmt"

	"dlock/inspect/dialect"
	"dlock/ui/internal/text"
)

// CheckGlobSyntax rejects a malformed glob, with which a check would pass without having seen its locks.
func CheckGlobSyntax(globs []string) error {
	for _, glob := range globs {
		fault := dialect.GlobFault(glob)
		if fault != "" {
			return fmt.Errorf(`the glob %s %s; write \[ for a bracket in a key`, text.Argument(glob), fault)
		}
	}
	return nil
}

// CheckSearch is [CheckGlobSyntax] for all globs of the settings. It is only for commands that search: a fault in
// a profile must not keep dlock run from its job.
func (s *Settings) CheckSearch() error {
	var stated []string
	for i := range s.Statements {
		stated = append(stated, s.Statements[i].Pattern())
	}
	return cmp.Or(
		s.checkSyntaxOf("match", s.Look.Match),
		s.checkSyntaxOf("mute", s.Mute),
		s.checkSyntaxOf(keyLocks, s.Look.Locks),
		s.checkSyntaxOf(keyData, s.Look.Data),
		CheckGlobSyntax(stated),
	)
}

func (s *Settings) checkSyntaxOf(name string, globs []string) error {
	if err := CheckGlobSyntax(globs); err != nil {
		return fmt.Errorf("%s: %w", s.origins[name], err)
	}
	return nil
}
