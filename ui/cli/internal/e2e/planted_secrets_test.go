package e2e

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/prometheus/client_golang/prometheus"

	"dlock/demo/lab"
	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/metrics"
	"dlock/inspect/record"
	"dlock/lockcore"
	lockmetrics "dlock/lockcore/metrics"
	"dlock/lockcore/testdata/seedtest"
	"dlock/ui/cli/internal/audit"
	"dlock/ui/cli/internal/clitest"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/cli/internal/exported"
	"dlock/ui/cli/internal/problemlog"
	"dlock/ui/cli/internal/report"
	"dlock/ui/cli/internal/shared"
	"dlock/ui/internal/document"
	"dlock/ui/internal/holder"
)

// secretForms are how programs put a password into a name or a value. A password that stands alone reads as a word.
var secretForms = []string{
	"postgres://etl:%s@db:5432/shop", "redis://:%s@cache.example.com", "amqp://app:a@b/%s@mq",
	"https://hooks.example.com/services/%s", "https://files.example.com/a.zip?sig=%s", "/v1/export?page=2&access=%s",
	"etl:%s@tcp(db:3306)/shop", "etl:%s#2@db.example.com", "etl:%s!x@db.example.com:5432", "etl:%s=@db",
	"%s@example.com:step", "%s%%40example.com", "postgres%%3A%%2F%%2Fetl%%3A%s%%40db",
	"host=db user=etl pw=%s", "Server=db;Pwd=%s;", "import --pw='%s'", "auth=Bearer %s",
	`{"user":"etl","pw":"%s"}`, `{"user": "etl", "note": "it is %s now"}`, `["etl","%s"]`, `('etl', '%s')`,
	`a:1:{s:2:"pw";s:12:"%s";}`, "<job><pw>%s</pw></job>", "---\npw: %s\n", "\x82\xa2pw\xac%s", "\xff\x00%s",
	`{"pw":"%s","at":1790000000}`, `{"owner":"web-2","pid":7,"pw":"%s"}`,
	"mysqldump -h db -uroot -p%s#9 shop", "map[password:%s$7 user:etl]", "task:b'%s'",
	strings.Repeat("export-of-invoices:", 5) + "etl:%s@db",
}

// planted is a text with a secret, of which no part may be found.
type planted struct{ text, secret string }

func plantedSecrets(t *testing.T) (all []planted) {
	r := rand.New(rand.NewPCG(seedtest.Seed(t), 0))
	draw := func(alphabet string, n int) string {
		var word []byte
		for range n {
			word = append(word, alphabet[r.IntN(len(alphabet))])
		}
		return string(word)
	}
	for _, form := range secretForms {
		word := "Z"
		for range 5 {
			word += draw("aeiou", 1) + draw("gklmnprstv", 1)
		}
		all = append(all, planted{fmt.Sprintf(form, word), word[:7]})
	}
	for _, form := range []string{"%s", "hook:%s", "sk_live_%s", "services/%s/send"} {
		key := "Qx"
		for range 7 {
			key += draw("GHKLMNPRSTV", 1) + draw("ghklmnprstvGHKL", 2) + draw("ghklmnprstv7", 1)
		}
		all = append(all, planted{fmt.Sprintf(form, key), key[:5]})
	}
	return all
}

// places put a text wherever a lock can have one of a client.
var places = map[string]func(l *inspect.Lock, text string){
	"name": func(l *inspect.Lock, text string) {
		l.Resource = "sync:" + text
		l.ID.Key = "lock:" + l.Resource
		quote(l, "2 clients wait for "+l.Resource+", in "+dialect.GroupOf(l.ID.Key)+". See "+dialect.Quote(l.ID.Key)+".")
	},
	"value": func(l *inspect.Lock, text string) {
		if l.OnRedis() { // the tokens of other stores are no values
			l.Owners[0].Token = text
			l.Copies[0].Token = text
			quote(l, "The holder with token "+dialect.Excerpt(text)+" may be running.")
		}
	},
	"holder": func(l *inspect.Lock, text string) {
		o := &l.Owners[0]
		o.Name = text
		o.Host = text
		o.Thread = text
		o.Mode = text
		quote(l, "It has a token from "+text+", and another.")
	},
	"waiter": func(l *inspect.Lock, text string) {
		l.Waiters = inspect.Known(1)
		l.WaiterList = []dialect.Waiter{{Token: text, Owner: text}}
		quote(l, "Only "+dialect.Quote(text)+", the first in the queue, can acquire it.")
	},
	"client": func(l *inspect.Lock, text string) {
		c := inspect.TracedClient{Addr: "10.0.0.7:5000", User: text, Name: text, Library: text, Certain: true, At: clitest.Now}
		l.TraceResult = &inspect.TraceResult{At: clitest.Now, Holders: []inspect.TracedClient{c}, Waiters: []inspect.TracedClient{c}}
		l.TraceResult.Holders[0].Token = l.Owners[0].Token
	},
	"another key": func(l *inspect.Lock, text string) {
		l.Companions = []inspect.Companion{{Key: "queue:" + text, Of: l.ID.Key}}
		quote(l, "Its holder waits for lock:other:"+text+", which is stuck.")
	},
	"details": func(l *inspect.Lock, text string) {
		if l.OnRedis() {
			return
		}
		l.Told = &inspect.Told{Does: "ends the blocker " + text, Refusal: "all wait for the key /" + text + "."}
		for _, label := range []string{"name", "key", "running", "last ran", "first", "root", "session"} {
			l.Told.Details = append(l.Told.Details, inspect.Detail{Label: label, Text: "SELECT 1 /* " + text + " */"})
		}
	},
}

func quote(l *inspect.Lock, sentence string) {
	l.Findings = append(l.Findings, inspect.Finding{ID: evidence.FindingRetaken, Severity: inspect.High, Text: sentence, Advice: sentence})
}

func TestNoPlantedSecretReachesASharedOutput(t *testing.T) {
	t.Parallel()
	stores := []dialect.Store{dialect.Postgres, dialect.MySQL, dialect.Etcd, dialect.ZooKeeper}
	for i, p := range plantedSecrets(t) {
		for place, plant := range places {
			for _, store := range []dialect.Store{dialect.Redis, stores[i%len(stores)]} {
				l := clitest.Lock("lock:job", clitest.Never, uuid.NewString())
				l.Habits.Store = store
				l.HeldSince = clitest.Now.Add(-time.Hour)
				l.Findings = []inspect.Finding{{ID: evidence.FindingOverdue, Severity: inspect.Medium}}
				plant(&l, p.text)
				outputs := sharedOutputs(t, l)
				if slices.Contains([]string{"name", "value", "holder"}, place) { // the audit log has no other part of a lock
					outputs["the audit log"] = audited(t, l, p.text)
				}
				for output, content := range outputs {
					if content == "" || strings.Contains(content, p.secret) {
						t.Errorf("%s, %s %q: %s is empty or has the secret", store, place, p.text, output)
					}
				}
			}
		}
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// sharedOutputs returns all that others can read of a lock, apart from the audit log.
func sharedOutputs(t *testing.T, l inspect.Lock) map[string]string {
	s := clitest.Snapshot(1, []inspect.Lock{l})
	s.Target.Store = l.Habits.Store
	s.Scan = inspect.Progress{Match: []string{"lock:*", l.ID.Key}, Passes: 1}
	s.Groups = inspect.Groups{{Pattern: dialect.GroupOf(l.ID.Key), Endings: inspect.Endings{Released: 9}}}
	s.Endings = map[string]inspect.Endings{dialect.LabelOf(l.ID.Key): {Released: 1}}

	var locks, short, lines, markdown bytes.Buffer
	part := shared.PartOf("", s)
	must(t, shared.Write(&locks, []shared.Part{part}))
	must(t, exported.Write(&short, []exported.Part{{Served: part}}, exported.Query{}, s.At))

	collector := metrics.New(0)
	log := problemlog.New(&lines, "")
	for _, after := range []time.Duration{0, time.Minute} {
		later := clitest.Later(s, after)
		collector.Observe(later)
		log.Observe(&later, collector.Problems())
	}
	own := lockmetrics.New(lockmetrics.Options{})
	own.Observer().Acquired(lockcore.Acquisition{Resource: l.Resource})

	summary, err := record.Moment(s).Summarise(time.Time{}, nil, nil)
	must(t, err)
	report.Write(&markdown, "a.rec", nil, summary, false)

	return map[string]string{
		"/locks": locks.String(), "its short form": short.String(), "the log": lines.String(), "a report": markdown.String(),
		"/metrics": scraped(t, collector), "the lock's metrics": scraped(t, own),
	}
}

func scraped(t *testing.T, c prometheus.Collector) string {
	registry := prometheus.NewRegistry()
	must(t, registry.Register(c))
	families, err := registry.Gather()
	must(t, err)
	return fmt.Sprint(families)
}

// audited returns the lines of a release that was declined, and of one that was sent. said is what a
// holder command says.
func audited(t *testing.T, l inspect.Lock, said string) string {
	file := filepath.Join(t.TempDir(), "audit.jsonl")
	log, _, err := audit.Open(file, audit.Options{Now: time.Now})
	must(t, err)
	owner := l.Owners[0]
	log.RecordHolder(holder.Hold{ID: l.ID, Owner: owner}, holder.Answer{State: holder.Alive, Said: "it runs " + said})
	declined := document.Attempt{Token: owner.Token, Detail: "it is alive: " + said}
	declined.Before = l
	must(t, log.RecordNotSent(&declined, time.Now()))

	plan := inspect.Plan{ID: l.ID, Store: l.Habits.Store, Token: owner.Token, Owner: owner.Name, Also: []string{said}}
	must(t, log.RecordResult(log.Execute(t.Context(), noServer{}, plan, false)))
	return clitest.ReadFile(t, file)
}

type noServer struct{}

func (noServer) Execute(_ context.Context, p inspect.Plan, _ bool) inspect.Result {
	return inspect.Result{Plan: p, Outcome: inspect.OutReleased}
}

// The library formats parse names and holders from real values, which the test above leaves out.
func TestNoSecretOnAServerReachesASharedOutput(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	all := plantedSecrets(t)
	var keys []string
	for i, p := range all {
		values := map[string]string{
			fmt.Sprintf("lock:name%c%c:%s", 'a'+i/26, 'a'+i%26, p.text): uuid.NewString(),
			fmt.Sprintf("lock:value:%d", i):                             p.text,
			fmt.Sprintf("lock:holder:%d", i):                            p.text + ":" + uuid.NewString(),
		}
		for key, value := range values {
			s.Do([]int{1}, "SET", key, value)
			keys = append(keys, key)
		}
	}
	address, _ := startExporter(t, s.Env(), "--groups", "100")
	outputs := make(map[string]string)
	for _, path := range []string{"/locks", "/locks?form=evidence", "/metrics"} {
		outputs[path] = bodyOf(t, address+path)
	}

	file := filepath.Join(t.TempDir(), "audit.jsonl")
	saved := savedAs(t, "locks.json", s.Run("ls", "-o", "json").Out)
	harness.WantCode(t, s.Run(append([]string{"release", "--force", "--audit", file}, keys...)...), exit.OK)
	outputs["the audit log"] = clitest.ReadFile(t, file)
	outputs["a report"] = s.Run("replay", saved, "--export", "-", "--audit", file, "--mute", "lock:sync:"+all[0].text).Out
	harness.WantPhrases(t, outputs["a report"], "muted for lock:sync:postgres:sha256:")

	for output, content := range outputs {
		for _, p := range all {
			if content == "" || strings.Contains(content, p.secret) {
				t.Errorf("%s is empty, or has the secret of %q", output, p.text)
			}
		}
	}
}

func TestCommandsFindALockThatIsNamedAfterAURL(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	const key = "lock:sync:postgres://etl:Plum-orchard@db:5432/shop"
	const token = "7f3a9c1e5b2d8f604a7c3e9b1d5f8a2c6e0b4d79"
	address := withOldLocks(s, map[string]string{key: token}, 5*time.Hour, "--max-hold=lock:sync:*=1h")
	harness.WantPhrases(t, bodyOf(t, address+"/metrics"), `dlock_locks{group="sync:postgres:*",state="held"} 1`)
	harness.WantPhrases(t, laptopOf(s).Run("get", key, "--exporter", address).Out, "its stated limit is 1h")
	saved := savedAs(t, "locks.json", bodyOf(t, address+"/locks"))
	harness.WantPhrases(t, s.Run("get", dialect.MaskName(key), "--from", saved).Out, "dlock why "+dialect.MaskName(key))

	file := filepath.Join(t.TempDir(), "audit.jsonl")
	harness.WantCode(t, s.Run("release", key, "--token", dialect.Mask(token), "--yes", "--audit", file), exit.OK)
	harness.WantPhrases(t, clitest.ReadFile(t, file), `"key":"lock:sync:postgres:`+dialect.Mask("//etl:Plum-orchard@db:5432/shop"))
}
