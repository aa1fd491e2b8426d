package demo

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"dlock/demo/internal/service"
	"dlock/demo/lab"
	"dlock/lockcore/consensus"
	"dlock/lockcore/oneline"
)

// serverKinds has the servers that the demo starts for a mode, and the option that names existing ones.
var serverKinds = map[Mode]struct {
	kind   lab.Kind
	option string
}{
	Advisory:  {lab.Postgres, "--store postgres://…"},
	Etcd:      {lab.Etcd, "--etcd URL"},
	ZooKeeper: {lab.ZooKeeper, "--zookeeper URL"},
}

// urlFor names the running servers of a mode, "" if there are none.
func (c Config) urlFor(m Mode) string {
	switch m.Base() {
	case Advisory:
		return c.Store
	case Etcd: // etcd's own tools write http:// and https://
		if scheme, rest, _ := strings.Cut(c.Etcd, "://"); scheme == "http" || scheme == "https" {
			return strings.Replace(scheme, "http", "etcd", 1) + "://" + strings.ReplaceAll(rest, ","+scheme+"://", ",")
		}
		return c.Etcd
	case ZooKeeper:
		return c.ZooKeeper
	default:
		return ""
	}
}

// CheckURLs reports what is wrong with Etcd and ZooKeeper, without asking a server.
func (c Config) CheckURLs() error {
	for m, scheme := range map[Mode]string{Etcd: "etcd", ZooKeeper: "zk"} {
		switch u, err := consensus.Parse(c.urlFor(m)); {
		case c.urlFor(m) == "":
		case err != nil:
			return fmt.Errorf("--%s: %w", m, err)
		case u.Scheme != scheme:
			return fmt.Errorf("--%s: the URL must start with %s:// or %[2]ss://", m, scheme)
		}
	}
	return nil
}

// NeedsProgram reports whether a mode needs PostgreSQL, etcd or ZooKeeper installed, since no running server is named.
func (c Config) NeedsProgram(m Mode) bool {
	return serverKinds[m.Base()].kind != "" && c.urlFor(m) == ""
}

// lacks says what to install for a mode, nil if nothing.
func (c Config) lacks(m Mode) error {
	m = m.Base()
	if c.NeedsProgram(m) {
		if err := lab.Installed(serverKinds[m].kind); err != nil {
			return fmt.Errorf("%w; or specify a running server with %s", err, serverKinds[m].option)
		}
	}
	return nil
}

// servers keep the locks of a mode with a service, from the mode's first round to the demo's end.
type servers struct {
	service.Service
	space string
	lab   *lab.Lab             // nil for running servers, which are not ours to break
	links map[string]*lab.Link // by a member's address

	mu     sync.Mutex
	leader string
}

// serviceTimeout bounds the demo's own requests to a service.
const serviceTimeout = 20 * time.Second

// needServers returns the servers of a mode, which it starts the first time. The caller holds switching.
func (d *Demo) needServers(ctx context.Context, m Mode) (s *servers, err error) {
	if s := d.services[m]; s != nil {
		return s, nil
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(d.life, cancel)()

	s = &servers{space: "dlock-demo-" + strings.ToLower(rand.Text()[:10]), links: make(map[string]*lab.Link)}
	url := d.config.urlFor(m)
	kind := serverKinds[m].kind
	if url == "" {
		if s.lab, err = lab.Start(ctx, lab.Config{Kind: kind, Prefix: string(kind[:1])}); err != nil {
			return nil, err
		}
		url = s.lab.URL()
		for _, n := range s.lab.Nodes() {
			s.links[n.Addr()] = new(lab.Link)
		}
	}

	switch m {
	case Advisory:
		s.Service = service.Postgres{URL: url, Space: s.space, Schema: cmp.Or(d.store.Schema(), "public")}
	case Etcd:
		s.Service = service.Etcd{URL: url, Space: s.space}
	default:
		s.Service = service.ZooKeeper{URL: url, Space: s.space}
	}

	ctx, giveUp := context.WithTimeout(ctx, serviceTimeout)
	defer giveUp()
	if err := s.Prepare(ctx); err != nil {
		if s.lab != nil {
			return nil, oneline.Join(err, s.lab.Close())
		}
		return nil, fmt.Errorf("cannot use the server given with %s: %w", serverKinds[m].option, err)
	}

	d.mu.Lock()
	defer d.mu.Unlock()
	d.services[m] = s
	return s, nil
}

func (s *servers) close() error {
	if s.lab != nil {
		return s.lab.Close()
	}
	ctx, cancel := context.WithTimeout(context.Background(), serviceTimeout)
	defer cancel()
	if err := s.Clean(ctx); err != nil {
		return fmt.Errorf("cannot remove %s from the server; remove it manually: %w", s.space, err)
	}
	return nil
}

// dial connects over the link to a member that all workers share.
func (s *servers) dial(ctx context.Context, network, addr string) (net.Conn, error) {
	if link := s.links[addr]; link != nil {
		return link.Dial(ctx, network, addr)
	}
	return new(net.Dialer).DialContext(ctx, network, addr)
}

// status lists the members that the demo has started, and names their leader if that is known.
func (s *servers) status() (members []lab.Status, leader string) {
	if s == nil || s.lab == nil {
		return nil, ""
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if n, ok := s.lab.Node(s.leader); ok && n.State() == lab.Up {
		leader = s.leader
	}
	return s.lab.Status(), leader
}

func (s *servers) findLeader(ctx context.Context) {
	if s != nil && s.lab != nil {
		leader := s.lab.Leader(ctx)
		s.mu.Lock()
		defer s.mu.Unlock()
		s.leader = leader
	}
}

// followLeader polls for the leader, so that reading the status needs no request.
func (r *round) followLeader() {
	for sleep(r.ctx, time.Second) {
		r.servers.findLeader(r.ctx)
	}
}

// leaderFirst names the members in the order in which they stand in for n1, n2, … of a script.
func (s *servers) leaderFirst(ctx context.Context) (names []string) {
	s.findLeader(ctx)
	members, leader := s.status()
	first := max(0, slices.IndexFunc(members, func(n lab.Status) bool { return n.Name == leader }))
	for _, n := range slices.Concat(members[first:], members[:first]) {
		names = append(names, n.Name)
	}
	return names
}

// member finds a node of any service by its name; the node is nil if there is none.
func (d *Demo) member(name string) (*lab.Node, *servers) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, s := range d.services {
		if s.lab != nil {
			if n, ok := s.lab.Node(name); ok {
				return n, s
			}
		}
	}
	return nil, nil
}
