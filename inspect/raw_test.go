package inspect_test

import (
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/lockcore/node"
)

// A client may write between the read and the release, which only the script can see.
func TestServersKeepARawEntryThatHasChanged(t *testing.T) {
	t.Parallel()
	servers := labtest.Start(t, lab.Config{Nodes: 1, Kind: lab.Process})
	admin := labtest.Client(t, servers.Nodes()[0])
	nodes, err := node.OpenAll(servers.URLs(), node.Options{Timeout: 10 * time.Second, DialTimeout: 10 * time.Second})
	if err != nil {
		t.Fatal(err)
	}
	defer node.CloseAll(nodes)
	write := func(command []any) {
		admin.Del(t.Context(), "k")
		if err := admin.Do(t.Context(), command...).Err(); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range [][2][]any{
		{{"SET", "k", "a"}, {"SET", "k", "b"}}, {{"HSET", "k", "f", 1}, {"HSET", "k", "f", 2}}, {{"HSET", "k", "f", 1}, {"SADD", "k", "f"}},
		{{"SADD", "k", "a"}, {"SADD", "k", "b"}}, {{"ZADD", "k", 0.1, "a"}, {"ZADD", "k", 0.2, "a"}}, {{"RPUSH", "k", "a"}, {"RPUSH", "k", "a", "a"}},
		{{"XADD", "k", "1-1", "f", 1}, {"XADD", "k", "1-1", "f", 2}}, {{"XGROUP", "CREATE", "k", "g", "$", "MKSTREAM"}, {"XADD", "k", "1-1", "f", 1}},
	} {
		write(c[0])
		in := inspect.New(nodes, inspect.Config{Raw: &dialect.RawRequest{Key: "k"}})
		s, err := in.Get(t.Context(), "k")
		if err != nil {
			t.Fatal(err)
		}
		owner, _ := s.Locks[0].Holder()
		plan, err := inspect.PlanRelease(*s.Locks[0], owner.Token)
		if err != nil {
			t.Fatal(c, err)
		}
		write(c[1])
		changed := in.Execute(t.Context(), plan, false)
		write(c[0])
		same := in.Execute(t.Context(), plan, false)
		if changed.Outcome != inspect.OutChanged || same.Outcome != inspect.OutReleased {
			t.Errorf("%v: %+v, and unchanged %+v", c, changed.Nodes, same.Nodes)
		}
	}
}
