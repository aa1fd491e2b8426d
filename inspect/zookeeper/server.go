// Package zookeeper inspects the locks that Curator, kazoo and go-zookeeper keep in ZooKeeper.
// It never writes: no release is safe over the protocol of ZooKeeper's clients.
// Its Go API is for dlock itself, and may change in any release.
package zookeeper

import (
	"context"
	"errors"
	"strings"
	"time"

	"dlock/inspect/access"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/internal/ensemble"
	"dlock/inspect/store"
	"dlock/lockcore/consensus"
)

const (
	sessionTimeout = 30 * time.Second // of dlock's own session
	width          = 32               // requests at a time, all on one connection
)

type server struct {
	ensemble.Looker
	client   *consensus.ZooKeeper
	options  access.Options
	sessions sessions
}

// Open is an [access.Opener] for zk:// and zks://.
func Open(url string, o access.Options) (access.Server, error) {
	options := ensemble.ClientOptions(o)
	options.ReadOnly = true
	client, err := consensus.OpenZooKeeper(url, options, sessionTimeout)
	if err != nil {
		return nil, err
	}
	s := &server{client: client, options: o, sessions: sessions{client: client, pause: 5 * time.Second}}
	if o.Dial != nil {
		s.sessions.pause = time.Minute // each query starts a tunnel
	}
	s.Source = s
	return s, nil
}

func (s *server) Describe() store.Description {
	return store.Description{Name: "n1", Addr: s.client.Addr(), Timeout: s.options.Timeout, Store: dialect.ZooKeeper}
}

func (s *server) Close()        { _ = s.client.Close() }
func (s *server) Requests() int { return s.client.Requests() }

func (s *server) Release(context.Context, evidence.Action) (dialect.Effect, error) {
	if s.options.ReadOnly {
		return 0, access.ErrReadOnly
	}
	return 0, &evidence.Failure{Cause: evidence.Denied, Text: noRelease, Unsent: true}
}

// Ping syncs the member with the leader, so that the following reads are current.
func (s *server) Ping(ctx context.Context) error {
	err := s.client.Sync(ctx)
	if consensus.KindOf(err).Unanswered() && strings.Contains(s.client.Addr(), ",") {
		err = s.client.Sync(ctx) // the session has moved on to the next member
	}
	return err
}

func (s *server) Facts(ctx context.Context) evidence.Facts {
	var members []consensus.Member
	if s.options.Dial == nil {
		members = s.client.Members(ctx)
	}
	facts := ensemble.WithSize(ensemble.FactsOf(members), s.client.Size(ctx))
	if _, err := s.client.Get(ctx, s.client.Root()); errors.Is(err, consensus.ErrGone) {
		ensemble.Remark(&facts, evidence.Remark{
			ID:       evidence.FindingNoSuchPath,
			Severity: evidence.Medium,
			Text:     "ZooKeeper has no node " + s.client.Root() + ".",
			Advice:   "Check the path in the URL. Curator's paths are removed when they contain no locks.",
		})
	}
	return facts
}
