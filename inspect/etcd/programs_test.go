package etcd

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"

	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/inspect/access"
	"dlock/inspect/internal/ensemble"
	"dlock/lockcore/consensus"
	"dlock/lockcore/node"
)

type put struct {
	Key   []byte `json:"key"`
	Value []byte `json:"value"`
	Lease int64  `json:"lease,string"`
}

// put writes keys in their order, each hundred in one revision.
func (r *rig) put(keys ...put) {
	for batch := range slices.Chunk(keys, 100) {
		var ops []map[string]put
		for _, p := range batch {
			ops = append(ops, map[string]put{"request_put": p})
		}
		body, err := json.Marshal(map[string][]map[string]put{"success": ops})
		r.must(err)
		if status, reply, err := r.post("/v3/kv/txn", body); err != nil || status != http.StatusOK {
			r.Fatalf("%s, %v", reply, err)
		}
	}
}

func (r *rig) post(path string, body []byte) (status int, reply []byte, err error) {
	req, err := http.NewRequestWithContext(r.Context(), http.MethodPost, "http://"+r.node.Addr()+path, bytes.NewReader(body))
	if err != nil {
		return 0, nil, err
	}
	req.Close = true
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return 0, nil, err
	}
	defer func() { _ = resp.Body.Close() }()
	reply, err = io.ReadAll(resp.Body)
	return resp.StatusCode, reply, err
}

func TestLocksOfOtherPrograms(t *testing.T) {
	r := newRig(t)
	lease, _ := r.hold()
	own, _ := r.hold()
	for _, c := range []struct {
		key, value string
		lease      int64
	}{
		{"/pg/main/leader", "pg1", lease},
		{"/pg/main/members/pg-primary", "{}", lease},
		{"/pg/main/optime/leader", "123", 0},
		{"/scheduler/leader", "ann", lease},
		{"/locks/report", strings.Repeat("\xab", 16), own},
		{fmt.Sprint("election/cron/", lease), "ann", lease},
		{"/vault/core/lock/7e055af811b4bb53", "ann", 0},
		{fmt.Sprintf("/vault/core/lock/%x", lease), "", lease},
		{"/deploy/lock", "s3cret", 0},
		{fmt.Sprint("user.rpc/", lease), "10.0.0.1:80", lease},
		{"/registry/events/default/door-lock", "x", lease},
		{"/registry/secrets/locking/202612290000", "x", 0},
		{"/app/lock_timeout", "5", 0},
	} {
		r.put(put{[]byte(c.key), []byte(c.value), c.lease})
	}
	var data []put // more than one page below a lock
	for n := range 101 {
		data = append(data, put{Key: fmt.Append(nil, "top/-", n)})
	}
	r.hold("top")
	r.put(data...)
	want := []string{
		"/deploy/lock held unknown  [perhaps]",
		"/locks/report held unknown " + strings.Repeat("ab", 16) + " []",
		"/pg/main/leader held patroni pg1 []",
		"/scheduler/leader held unknown ann []",
		"/vault/core/lock held etcd ann [no-expiry]",
		"election/cron held unknown ann []",
		"top held etcd  []",
	}
	for _, in := range []*inspect.Inspector{r.in, r.open(r.withoutLeases(), access.Options{})} {
		snap, err := in.Look(t.Context())
		r.must(err)
		var got []string
		for _, l := range snap.Locks {
			got = append(got, fmt.Sprint(l.ID.Key, " ", l.State, " ", l.Library, " ", l.Owners[0].Name, " ", l.Flags))
		}
		slices.Sort(got)
		if !slices.Equal(got, want) || !snap.Complete {
			t.Errorf("complete: %v\n%s", snap.Complete, strings.Join(got, "\n"))
		}
	}
	for name, refusal := range map[string]string{
		"/pg/main/leader": ensemble.PatroniRefusal, "/vault/core/lock": "etcdctl del /vault/core/lock/7e05", "/deploy/lock": "etcdctl del",
	} {
		l := r.get(r.in, name)
		if _, err := inspect.PlanRelease(*l, l.Owners[0].Token); err == nil || !strings.Contains(err.Error(), refusal) {
			t.Errorf("release of %s: %v", name, err)
		}
	}
	if l := r.get(r.in, "/vault/core/lock"); !l.Blocking() {
		t.Errorf("%+v", l)
	}
	r.execute(r.in, r.plan("/locks/report"), inspect.OutReleased)

	fresh := r.open(r.node.URL(), access.Options{})
	for name, want := range map[string]bool{"/app/lock_timeout": true, "user.rpc": true, "/pg/main": true, "/vault/core": true, "/locks/report": false} {
		if l := r.get(fresh, name); (l.State == inspect.Unknown) != want {
			t.Errorf("%s: %+v", name, l)
		}
	}
	r.hold("jobs")
	r.put(put{Key: []byte("jobs/data")})
	r.execute(r.in, r.plan("jobs"), inspect.OutReleased) // the remaining key does not make it unknown
}

// withoutLeases is a proxy that lists keys as etcd 3.7 does.
func (r *rig) withoutLeases() (url string) {
	lease := regexp.MustCompile(`,"lease":"\d+"`)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		body, _ := io.ReadAll(req.Body) // a failure shows in the reply
		status, reply, err := r.post(req.URL.Path, body)
		if err != nil {
			status = http.StatusBadGateway
		} else if bytes.Contains(body, []byte("keys_only")) {
			reply = lease.ReplaceAll(reply, nil)
		}
		w.WriteHeader(status)
		_, _ = w.Write(reply)
	}))
	r.Cleanup(proxy.Close)
	return "etcd://" + proxy.Listener.Addr().String()
}

func TestKeysOfAnyDensityAreListedOnce(t *testing.T) {
	r := newRig(t)
	random := rand.New(rand.NewPCG(1, 2))
	all := []string{"\x00", "a", "b", "b\xff", "c", "\xff", "\xff\xff"}
	for n := range 4500 {
		all = append(all, fmt.Sprintf("b/orders/%05d", n))
	}
	for range 2500 {
		all = append(all, fmt.Sprintf("b\xff\xff%016x", random.Uint64()))
	}
	var puts []put
	for _, key := range all {
		puts = append(puts, put{Key: []byte(key)})
	}
	r.put(puts...)
	slices.Sort(all)
	// The proxy speaks no gRPC, so the client falls back to the gateway.
	proxied, err := consensus.OpenEtcd(r.withoutLeases(), node.Options{Timeout: labtest.Patience, DialTimeout: labtest.Patience})
	r.must(err)
	defer func() { r.must(proxied.Close()) }()
	list := func(c *consensus.Etcd, prefix string) (requests int) {
		var got []string
		sent := c.Requests()
		r.must(c.Keys(t.Context(), prefix, func(kv consensus.KV) { got = append(got, string(kv.Key)) }))
		want := slices.DeleteFunc(slices.Clone(all), func(key string) bool { return !strings.HasPrefix(key, prefix) })
		requests = c.Requests() - sent
		if !slices.Equal(got, want) || requests > 20 {
			t.Errorf("%q: %d of %d keys in %d requests", prefix, len(got), len(want), requests)
		}
		return requests
	}
	for _, prefix := range []string{"", "b", "b/orders/0", "\xff", "d"} {
		list(r.client, prefix)
	}
	r.ctl("user add root:r", "user grant-role root root")
	fallback := list(proxied, "b\xff")
	r.ctl("auth enable")
	root, err := consensus.OpenEtcd("etcd://root:r@"+r.node.Addr(), node.Options{Timeout: labtest.Patience, DialTimeout: labtest.Patience})
	r.must(err)
	defer func() { r.must(root.Close()) }()
	list(root, "d") // logs in
	if direct := list(root, "b\xff"); direct != fallback-1 {
		t.Errorf("%d requests over gRPC, and %d where the first of them fails", direct, fallback)
	}
}
