package redis

import (
	"context"
	"slices"
	"strings"

	"github.com/redis/go-redis/v9"

	"dlock/inspect/dialect"
	"dlock/lockcore/node"
)

// Each denied read adds an entry to the server's ACL log, which keeps only 128 entries. After a denial, a spot check
// therefore tests keys with ACL DRYRUN, which logs nothing, before it reads them. If the server rejects ACL DRYRUN, the
// spot check reads only keys under the prefixes where the ACL has already allowed a key.

const (
	// Before its first read, a spot check tries up to firstAccessChecks keys, to see whether the ACL restricts keys at
	// all.
	firstAccessChecks = 5
	// After the ACL has denied maxDeniedChecks keys, a scan's spot checks try no key under a new prefix. After
	// maxDeniedSamples denied keys, they read no more keys at all.
	maxDeniedChecks, maxDeniedSamples = 10, 100
	// maxAccessRounds bounds the round trips that try prefixes before one read.
	maxAccessRounds = 4
)

// keyAccess records which reads of the spot checks the ACL has allowed or denied.
type keyAccess struct {
	prefixes     map[string]bool // for each prefix that was tried, whether the ACL allowed a key
	deniedGroups map[string]bool
	denied       int
	// hasDeniedType says that the ACL has denied a key of the [hashSearch]. That ends only the hash search, since the
	// other steps read different keys.
	hasDeniedType bool

	hasTriedDryRun bool
	dryRunUser     string // "" unless ACL DRYRUN works
}

func firstSegment(name string) string {
	segment, _, _ := strings.Cut(dialect.GroupOf(name), ":")
	return segment
}

// untried returns up to most names with which to test the ACL, each from another group. Names under a prefix that was
// not tried come first. The others are still worth a try, since an ACL such as ~app:billing:* allows part of a prefix.
func (a *keyAccess) untried(names []string, most int) []string {
	var first, last []string
	chosen := make(map[string]bool)
	for _, name := range names {
		prefix := firstSegment(name)
		group := dialect.GroupOf(name)
		isAllowed, wasTried := a.prefixes[prefix]
		switch {
		case isAllowed || chosen[group] || a.deniedGroups[group]:
		case wasTried || chosen[prefix]:
			last = append(last, name)
		default:
			first = append(first, name)
		}
		chosen[prefix] = true
		chosen[group] = true
	}
	all := slices.Concat(first, last)
	return all[:max(0, min(most, len(all)))]
}

// skipForbidden records the keys that the ACL denies, or may deny, as notSampled, so that the spot check does not read
// them.
func (s *spotCheck) skipForbidden(ctx context.Context, c *cost, names []string) error {
	access := &s.scan.forms.access
	if len(access.prefixes) == 0 {
		access.prefixes = make(map[string]bool)
		access.deniedGroups = make(map[string]bool)
		if err := s.checkAccess(ctx, c, access.untried(names, firstAccessChecks)); err != nil {
			return err
		}
	}
	if access.denied == 0 {
		return nil
	}
	if !access.hasTriedDryRun {
		// ACL DRYRUN is tested only once, since a proxy that does not support it may close the connection each time.
		access.hasTriedDryRun = true
		if err := s.tryDryRun(ctx, c, names[0]); err != nil {
			return err
		}
	}
	if access.dryRunUser != "" {
		return s.skipByDryRun(ctx, c, names)
	}
	return s.skipByPrefix(ctx, c, names)
}

// checkAccess tests the ACL with a few keys, before hundreds are sent in one round trip. Its first call also tests the
// commands MEMORY and TYPE.
func (s *spotCheck) checkAccess(ctx context.Context, c *cost, names []string) error {
	access := &s.scan.forms.access
	b := s.batch()
	ttls := make(map[string]*redis.Cmd)
	for _, name := range names {
		ttls[name] = b.ask(ctx, "pttl", name)
	}
	isFirst := len(access.prefixes) == 0
	optional := make(map[string]*redis.Cmd)
	if isFirst && s.allowed("MEMORY") {
		optional["MEMORY"] = b.ask(ctx, "memory", "usage", names[0])
	}
	if isFirst && s.allowed("TYPE") {
		optional["TYPE"] = b.ask(ctx, "type", names[0])
	}
	if _, _, err := s.send(ctx, c, b); err != nil {
		return err
	}

	for command, reply := range optional {
		s.recordRejectionIn(command, reply)
	}
	for name, reply := range ttls {
		prefix := firstSegment(name)
		isAllowed := !deniesKey(reply.Err())
		access.prefixes[prefix] = access.prefixes[prefix] || isAllowed
		if !isAllowed {
			s.skipDenied(name)
		}
	}
	return nil
}

func (s *spotCheck) tryDryRun(ctx context.Context, c *cost, name string) error {
	replies, _, err := s.sendAll(ctx, c, [][]any{{"acl", "whoami"}})
	if err != nil {
		return err
	}
	user, _ := replies[0].Text()
	if user == "" {
		return nil
	}
	replies, _, err = s.sendAll(ctx, c, [][]any{{"acl", "dryrun", user, "pttl", name}})
	if err == nil && replies[0].Err() == nil {
		s.scan.forms.access.dryRunUser = user
	}
	return err
}

func (s *spotCheck) skipByDryRun(ctx context.Context, c *cost, names []string) error {
	commands := make([][]any, len(names))
	for n, name := range names {
		commands[n] = []any{"acl", "dryrun", s.scan.forms.access.dryRunUser, "pttl", name}
	}
	replies, _, err := s.sendAll(ctx, c, commands)
	if err != nil {
		return err
	}
	for n, name := range names {
		reply, err := replies[n].Text()
		if err != nil { // the ACL has changed
			s.scan.forms.access.dryRunUser = ""
		} else if reply != "OK" {
			s.skip(name)
		}
	}
	return nil
}

func (s *spotCheck) skipByPrefix(ctx context.Context, c *cost, names []string) error {
	access := &s.scan.forms.access
	for range maxAccessRounds {
		if err := s.checkAccess(ctx, c, access.untried(names, maxDeniedChecks-access.denied)); err != nil {
			return err
		}
	}
	for _, name := range names {
		if !access.prefixes[firstSegment(name)] || access.deniedGroups[dialect.GroupOf(name)] {
			s.skip(name)
		}
	}
	return nil
}

func (s *spotCheck) skipDenied(name string) {
	s.scan.forms.access.denied++
	s.scan.forms.access.deniedGroups[dialect.GroupOf(name)] = true
	s.skip(name)
}

func deniesKey(err error) bool { return node.Classify(err) == node.Forbidden && !refusesCommand(err) }
