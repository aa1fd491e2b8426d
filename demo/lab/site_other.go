//go:build !unix

package lab

import "errors"

// site stands for what redis-server nodes would share; there are none here.
type site struct{}

func openSite(string, []string) (*site, error) {
	return nil, errors.New("redis-server, PostgreSQL, etcd and ZooKeeper nodes require Linux or macOS; use embedded nodes")
}

func (*site) newServer(string, int) server { panic("lab: a site that cannot be opened was used") }

func (s *site) newMember(name string, _ *ensemble, _ int) server { return s.newServer(name, 0) }

func (*site) close() error { return nil }
