//go:build unix

package holder

import (
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
)

const clientID = "5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa"

func holdWith(key, value string) Hold {
	return holdOf(dialect.Text(key, strings.ReplaceAll(value, "UUID", clientID)))
}

// Keys under which the application's value is read in different ways.
const plainKey, daprKey, medusaKey, quartzKey, n8nKey = "lock:a", "lock||shop||a", "medusa_lock:a", "trigger_lock:g:a", "n8n:main_instance_leader"

func TestWhatNamesNoProcessIsNeverGone(t *testing.T) {
	holds := []Hold{
		holdOf(dialect.Entry{Key: "a", Type: "hash", Items: []dialect.Item{{Name: clientID + ":1", Value: "1"}}}),
		holdWith("bull:mail:1:lock", "UUID:7"), holdWith("bull:mail:1:lock", "UUID"), holdWith("{hangfire}:a:lock", "UUID"),
		holdWith("cronjob_lock:a", `"UUID"`), holdWith("lock.a", "1796118050.0::UUID"), holdWith("gitlab:exclusive_lease:a", "import"),
		holdWith("task:"+clientID, "immediate-UUID"), holdWith(n8nKey, "main-V1StGXR8Z5jdHi6B"), holdWith(n8nKey, "main-UUID"),
		holdWith(quartzKey, "NON_CLUSTERED"), holdWith(quartzKey, "web-11796118050123"), holdWith(medusaKey, "wf_01JFX3K8Q2M7ZP4R9T6VWB5N0C"),
		holdWith(daprKey, "UUID"), holdWith(daprKey, "UUID:1"), holdWith(daprKey, "V1StGXR8Z5jdHi6B"), holdWith(daprKey, "4711"),
		holdWith(plainKey, `{"owner":"UUID"}`), holdWith(plainKey, `{"owner":"UUID:1"}`), holdWith(plainKey, `{"userId":7}`),
		holdWith(plainKey, "Zk3vQ9xLr2TbW8mYc5HdJAkfue"),
		{Library: "sidekiq-unique-jobs", Owner: inspect.Owner{Name: "MailWorker"}},
		{Library: "hive", Store: dialect.ZooKeeper, Owner: inspect.Owner{Name: "web-3"}},
		{Library: "a library that declares nothing", Owner: inspect.Owner{Name: "web-3"}},
		{Library: "atlantis", Owner: inspect.Owner{Name: "kim"}},
		{Library: "gocraft-work", Owner: inspect.Owner{Name: "9f0e0b7c6f1be8aa5d02c1f0"}},
		{Library: "etcd", Store: dialect.Etcd, Owner: inspect.Owner{Token: "1/2", Name: clientID}},
	}
	for _, value := range []string{
		"UUID:main", "UUID-main", "UUID:billing-2", "UUID:consumer-24567", "Thread-24567", "UUID:main:1", "UUID:pool-1-thread-123", "UUID:1796118050:main",
		"5d02c1f08a554c8e9f0e0b7c6f1be8aa:billing", "main:UUID", "Thread-12:UUID", "http-nio-8080-exec-3:UUID", "client-UUID",
		"main", "MainThread", "scheduling-1", "ForkJoinPool.commonPool-worker-3", "web-3:main",
		"billing:UUID", "import-orders:UUID", "billing:1796118050123", "qzkvbx", "ab12cd",
	} {
		holds = append(holds, holdWith(plainKey, value), holdWith(daprKey, value))
	}
	for i := range holds {
		holds[i].Addr = "10.0.3.7"
	}
	for line, want := range map[string]State{": %o": Unknown, ": %h": Unknown, ": %p": Unknown, "echo %o": Alive, ": %a": Gone} {
		for i, a := range command(t, line).Ask(t.Context(), holds, time.Now) {
			if a.State != want {
				t.Errorf("%s about %q of %s: %+v", line, holds[i].Owner.Token, holds[i].Library, a)
			}
		}
	}
}

func TestAProcessCanBeGone(t *testing.T) {
	const pod = "api-7d9f8b6c5d-x2k4q"
	var holds []Hold
	var names []string
	add := func(h Hold, name string) { holds, names = append(holds, h), append(names, name) }
	for value, name := range map[string]string{
		"mailer": "mailer", "worker-UUID": "worker", "web-3:UUID": "web-3", "web-3:UUID:main": "web-3", "web-3:812:UUID": "web-3",
		"web-3:4711": "web-3", "UUID@web-3": "web-3", "UUID:web-3:4711": "web-3", "UUID:" + pod: pod, "UUID:ip-10-0-3-17": "ip-10-0-3-17",
		"3f2a9c1b7d4e:1": "3f2a9c1b7d4e", "10.0.3.7:812": "10.0.3.7", "main-db-0": "main-db-0", "thread-" + pod: "thread-" + pod,
	} {
		add(holdWith(plainKey, value), name)
		add(holdWith(daprKey, value), name)
	}
	add(holdWith(plainKey, "1796118050123:web-3"), "web-3")
	add(holdWith(plainKey, `{"id":"UUID","owner":"web-3","thread":"main"}`), "web-3")
	add(holdWith(plainKey, "UUID/1796118050123456/mailer"), "mailer")
	add(holdWith(plainKey, "UUID/1796118050123456/main:4711"), "main")
	add(holdWith(plainKey, "Zk3vQ9xLr2TbW8mYc5HdJAweb:1"), "web")
	add(holdWith("job-lock:a", "ADDED:2026-12-01T09:40:50Z@UUID"), clientID)
	add(holdWith(quartzKey, "i-0a1b2c3d4e5f6a7b8"), "i-0a1b2c3d4e5f6a7b8")
	add(holdWith(quartzKey, "web01prod02"), "web01prod02")
	add(holdWith(plainKey, `{"host":"RD0003FF1A2B3C","pid":12}`), "RD0003FF1A2B3C")
	add(holdWith(medusaKey, "3f2a9c1b7d4e"), "3f2a9c1b7d4e")
	add(Hold{Library: "bullmq", Owner: inspect.Owner{Token: clientID + ":7", Name: "mailer"}}, "mailer")
	add(Hold{Library: "etcd", Store: dialect.Etcd, Owner: inspect.Owner{Token: "1/2", Name: pod + "_" + clientID}}, pod)
	for i, a := range command(t, ": %o").Ask(t.Context(), holds, time.Now) {
		if h := holds[i]; a.State != Gone || h.places()['o'] != names[i] {
			t.Errorf("%q of %s, called %q: %+v", h.Owner.Token, h.Library, h.places()['o'], a)
		}
	}
}

func TestAHostCountsBesideARandomName(t *testing.T) {
	holds := []Hold{holdWith(plainKey, `{"owner":"UUID","host":"web-3","pid":4711}`)}
	for line, want := range map[string]State{": %h %p": Gone, ": %h %o": Unknown} {
		if a := command(t, line).Ask(t.Context(), holds, time.Now)[0]; a.State != want {
			t.Errorf("%s: %+v", line, a)
		}
	}
}
