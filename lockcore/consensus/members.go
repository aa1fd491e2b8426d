package consensus

import (
	"cmp"
	"context"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"dlock/lockcore/node"
)

// Member is what one server tells of itself.
type Member struct {
	Addr, Version string
	Alarms        []string
	Err           error
}

// askEach asks members side by side. A member that hangs costs one Timeout.
func (a *access) askEach[T any](ctx context.Context, addrs []string, ask func(ctx context.Context, addr string) T) []T {
	patience := a.options.Timeout
	if a.options.Dialer != nil {
		patience += a.options.DialTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()

	answers := make([]T, len(addrs))
	var wg sync.WaitGroup
	for n, addr := range addrs {
		wg.Go(func() { answers[n] = ask(ctx, addr) })
	}
	wg.Wait()
	return answers
}

// Members asks all members of the URL, or only the member in use.
func (c *Etcd) Members(ctx context.Context, all bool) []Member {
	addrs := c.url.Addrs
	if !all {
		addrs = addrs[c.member.Load():][:1]
	}
	return c.askEach(ctx, addrs, func(ctx context.Context, addr string) Member {
		var out struct {
			Version string
			Errors  []string
		}
		err := c.callMember(ctx, addr, endpoint{path: "maintenance/status"}, object{}, &out)
		alarms := slices.DeleteFunc(out.Errors, func(e string) bool { return !strings.Contains(e, "alarm") })
		return Member{addr, out.Version, alarms, err}
	})
}

// Size counts the members in the cluster's own list, 0 if that cannot be read.
func (c *Etcd) Size(ctx context.Context) int {
	var out struct{ Members []struct{} }
	_ = c.call(ctx, endpoint{path: "cluster/member/list", reads: true, repeat: true}, object{}, &out)
	return len(out.Members)
}

// Size counts the members in the ensemble's configuration. It is 0 for a standalone server,
// before ZooKeeper 3.5, and if the configuration cannot be read.
func (c *ZooKeeper) Size(ctx context.Context) int {
	config, _ := c.Get(ctx, "/zookeeper/config")
	return strings.Count("\n"+string(config.Data), "\nserver.")
}

var (
	zkVersion    = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`version: v?([\d.]+)`) })
	zkConnection = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?m)^ ?/?(\S+:\d+)(?:\[\d+\])?\(.*\bsid=0x([0-9a-f]+),.*\bto=(\d+)`)
	})
)

// Members asks all members of the URL.
func (c *ZooKeeper) Members(ctx context.Context) []Member {
	return c.askEach(ctx, c.url.Addrs, func(ctx context.Context, addr string) Member {
		message, err := c.fourLetters(ctx, addr, "srvr")
		m := Member{Addr: addr, Err: err}
		if version := zkVersion().FindStringSubmatch(message); version != nil {
			m.Version = version[1]
		} else if strings.Contains(message, "not currently serving") {
			m.Err = &Error{Kind: node.NotServing, Text: "it is not part of a quorum"}
		}
		return m
	})
}

// Session is a client of ZooKeeper.
type Session struct {
	Addr    string
	Timeout time.Duration
}

// Sessions lists, by id, the clients of those members of the URL that permit the command cons.
func (c *ZooKeeper) Sessions(ctx context.Context) map[int64]Session {
	answers := c.askEach(ctx, c.url.Addrs, func(ctx context.Context, addr string) string {
		message, _ := c.fourLetters(ctx, addr, "cons")
		return message
	})

	all := make(map[int64]Session)
	for _, m := range zkConnection().FindAllStringSubmatch(strings.Join(answers, "\n"), -1) {
		id, _ := strconv.ParseUint(m[2], 16, 64)
		timeout, _ := time.ParseDuration(m[3] + "ms")
		all[int64(id)] = Session{m[1], timeout}
	}
	return all
}

// fourLetters sends one of the commands that ZooKeeper answers in text, on a connection of its own.
func (c *ZooKeeper) fourLetters(ctx context.Context, addr, word string) (string, error) {
	conn, err := c.dial(ctx, "tcp", addr)
	if err != nil {
		return "", c.broken(err)
	}
	defer func() { _ = conn.Close() }()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()

	c.requests.Add(1)
	var said []byte
	if _, err = io.WriteString(conn, word); err == nil {
		said, err = io.ReadAll(io.LimitReader(conn, 16<<20))
	}
	if err != nil && len(said) == 0 {
		return "", c.broken(cmp.Or(ctx.Err(), err))
	}
	return string(said), nil
}
