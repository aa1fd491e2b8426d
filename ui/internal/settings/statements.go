package settings

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/inspect/judge"
	"dlock/lockcore/typed"
	"dlock/ui/internal/text"
)

// This file reads what the user has stated about locks: --max-hold and --leader, or their tables in a profile.

const (
	flagMaxHold = "max-hold"
	flagLeader  = "leader"
	keyMaxHold  = "max_hold"
	keyLeaders  = "leaders"

	anyLength = "none"
)

var errUnquotedGlob = errors.New(`put the glob in double quotes, or in 'single quotes' if it has a backslash`)

// hasUnquotedGlob reports whether a line that is not TOML has a statement whose glob needs quotes. table is the path
// of the heading above it.
func hasUnquotedGlob(table []string, line string) bool {
	first := regexp.MustCompile(`\w*`).FindString(strings.TrimSpace(line))
	isUnderHeading := len(table) > 2 && isStatementTable(table[len(table)-1])
	if !isUnderHeading && !isStatementTable(first) {
		return false
	}
	unquoted := regexp.MustCompile(`"(\\.|[^"\\])*"|'[^']*'`).ReplaceAllString(line, "")
	const oddKey = `(^|[{,])\s*[\w.-]*[^\w.\s="'{,-][^\s=]*\s*=`
	return regexp.MustCompile(oddKey).MatchString(unquoted)
}

// claim is one line of such a table, or one use of its option.
type claim struct {
	glob, value string
	where       string // for an error
}

// claimsOf reads a table of a profile. No error repeats a glob or a value, since a setting with a password may have
// slipped below the table's heading.
func (f *configFile) claimsOf(profile, key string, value any) (claims []claim, err error) {
	under := []string{"profile", profile, key}
	table, isTable := value.(map[string]any)
	if !isTable {
		return nil, fmt.Errorf("%s: %s must be a table, written [profile.NAME.%s]", f.at(f.lines[pathOf(under...)]), key, key)
	}
	for _, glob := range f.inOrder(under, table) {
		where := f.at(f.lines[pathOf("profile", profile, key, glob)])
		if _, isNested := table[glob].(map[string]any); isNested {
			return nil, fmt.Errorf("%s: %w", where, errUnquotedGlob)
		}
		claims = append(claims, claim{glob, fmt.Sprint(table[glob]), where + ": " + key})
	}
	return claims, nil
}

// claims returns those of the one source that counts for a setting.
func (s *Settings) claims(flag, key string, typedClaims []string) (all []claim) {
	from := s.From(flag)
	if from.Kind == FromProfile {
		return s.chosen[key].claims
	}
	for _, word := range splitClaims(typedClaims) {
		c := claim{glob: word, where: from.where}
		if glob, value, found := strings.CutLast(word, "="); found {
			c.glob = typed.Word(glob)
			c.value = value
		} else if flag == flagLeader {
			c.value = "1"
		}
		all = append(all, c)
	}
	return all
}

// splitClaims separates statements at the commas that separate globs. A URL stays whole, so that it is rejected
// before a part of its password becomes a glob.
func splitClaims(values []string) (all []string) {
	for _, value := range values {
		parts := typed.Parts(value)
		if parts == nil || text.HasCredentials(value) {
			parts = []string{typed.Word(value)}
		}
		all = append(all, parts...)
	}
	return all
}

// ResolveStatements is part of [Settings.Resolve]. Without configured nodes a command that wants statements calls it
// afterwards, and gets those of the options and variables.
func (s *Settings) ResolveStatements() error {
	if s.IgnoresStatements {
		return nil
	}
	for _, c := range s.claims(flagMaxHold, keyMaxHold, s.typedMaxHolds) {
		limit, err := parseMaxHold(c.value)
		if err == nil {
			err = s.state(c.glob, func(to *inspect.Statement) { to.MaxHold = limit })
		}
		if err != nil {
			return fmt.Errorf("%s: %w", c.where, err)
		}
	}
	for _, c := range s.claims(flagLeader, keyLeaders, s.typedLeaders) {
		count, err := parseLeaders(c.value)
		if err == nil {
			err = s.state(c.glob, func(to *inspect.Statement) { to.Leaders = evidence.Known(count) })
		}
		if err != nil {
			return fmt.Errorf("%s: %w", c.where, err)
		}
	}
	return nil
}

// state changes the statement about a glob, which it adds if there is none.
func (s *Settings) state(glob string, change func(*inspect.Statement)) error {
	at := slices.IndexFunc(s.Statements, func(one inspect.Statement) bool { return one.Glob == glob })
	switch {
	case glob == "":
		return errors.New("the glob is empty")
	case text.HasCredentials(glob):
		return errors.New("expected a glob but got a URL; pass URLs with --node")
	case at < 0 && len(s.Statements) == inspect.MaxStatements:
		return fmt.Errorf("there are more than %d statements; use one glob for similar keys", inspect.MaxStatements)
	case at < 0:
		at = len(s.Statements)
		s.Statements = append(s.Statements, inspect.Statement{Glob: glob})
	}
	change(&s.Statements[at])
	return nil
}

func parseMaxHold(value string) (time.Duration, error) {
	value = typed.Word(value)
	if strings.EqualFold(value, anyLength) {
		return inspect.AnyLength, nil
	}
	if value == "" {
		return 0, errors.New(`the time is missing; write GLOB=TIME for each glob, as in 'lock:a=2h,lock:b=none', and \, for a comma in a key`)
	}
	length, err := typed.Duration(value)
	limit, isValid := judge.LimitOf(length)
	if err != nil || !isValid {
		return 0, fmt.Errorf(`the time must have a unit and be at least %s, for example "90s" or "2h"; "none" allows any length`,
			judge.MinLimit)
	}
	return limit, nil
}

func parseLeaders(value string) (int, error) {
	count, err := strconv.Atoi(typed.Word(value))
	if err != nil || !judge.IsLeaderCount(count) {
		return 0, fmt.Errorf("the number of leaders must be an integer from 0 to %d", judge.MaxLeaders)
	}
	return count, nil
}

// statedAs lists the statements as the values of one of their two options.
func (s *Settings) statedAs(flag string) (values []string) {
	for _, one := range s.Statements {
		switch {
		case flag == flagLeader && one.IsLeader():
			values = append(values, one.Glob+"="+strconv.Itoa(one.Leaders.Value))
		case flag == flagLeader || one.MaxHold == 0:
		case one.MaxHold == inspect.AnyLength:
			values = append(values, one.Glob+"="+anyLength)
		default:
			values = append(values, one.Glob+"="+string(text.Exact(one.MaxHold)))
		}
	}
	return values
}

// repeatedStatements are the options that another command needs to reach the same verdicts.
func (s *Settings) repeatedStatements() (options []string) {
	for _, flag := range []string{flagMaxHold, flagLeader} {
		if s.From(flag).Kind != FromFlag {
			continue
		}
		for _, value := range s.statedAs(flag) {
			options = append(options, "--"+flag, value)
		}
	}
	return options
}
