package dialect

import (
	"cmp"
	"strings"
	"time"
)

// bullMQ is the job queue BullMQ. Its token is the worker's UUID and a number, in
// Python without dashes and in Elixir without the number. An application that
// fetches jobs by itself chooses the token.
type bullMQ struct{ bullJobs }

func (bullMQ) Name() string { return "bullmq" }

func (bullMQ) naming() Naming { return NamesProcess }

func (bullMQ) settings(string) Settings { return Settings{TTL: "lockDuration"} }

func (bullMQ) Patterns() []string { return []string{"bull:*:lock", "{bull}:*:lock"} }

func (bullMQ) Recognise(e Entry) (Decoded, bool) {
	job, named := bullJob(e.Key)
	if !named {
		return Decoded{}, false
	}
	prefix, _, _ := strings.Cut(job, ":")
	switch worker, numbered := bullWorker(e.text()); {
	case numbered && namesBull(prefix):
		return bullLock(e, Certain), true
	case numbered: // only the job tells whose lock this is, see Learn
		return bullLock(e, Possible), true
	case worker == "" && e.text() != "" && (prefix == "bull" || prefix == "{bull}"):
		return bullLock(e, Likely), true
	}
	return Decoded{}, false
}

// repeats: without the number a token may serve a worker for all its jobs.
func (bullMQ) repeats(token string) bool {
	_, numbered := bullWorker(token)
	return !numbered
}

// namesBull reports a prefix that ends in the library's name, such as immich_bull.
func namesBull(prefix string) bool {
	before, ok := strings.CutSuffix(strings.TrimSuffix(strings.TrimSuffix(prefix, "}"), "mq"), "bull")
	return ok && (before == "" || !isLetter(before[len(before)-1]))
}

// bullWorker reads the worker in a token, "" in a token of the application's.
func bullWorker(token string) (worker string, numbered bool) {
	worker, n, cut := strings.Cut(token, ":")
	numbered = isDigits(n) && (isUUID4(worker) || isUUID4Hex(worker))
	if numbered || !cut && isUUID4(worker) {
		return worker, numbered
	}
	return "", false
}

func bullLock(e Entry, c Confidence) Decoded {
	worker, _ := bullWorker(e.Value)
	d := mutex(e, c, Holder{Owner: worker})
	d.Kind, d.Habits = Job, bullHabits
	if worker == "" { // who chooses the token also renews the lock, or does not
		d.Habits.Renews = 0
	}
	return d
}

// bullJobs is what both have in common: a job beside its lock.
type bullJobs struct{ text }

// Questions asks the job for a [bullRun]. That works only where the job is in the
// slot of its lock.
func (bullJobs) Questions(e Entry, _ Decoded) [][]string {
	job, ok := bullJob(e.Key)
	if !ok || e.text() == "" {
		return nil
	}
	return [][]string{{"HMGET", job, "pb", "processedOn", "ats"}}
}

// Learn goes by the job. Where no job runs and the prefix is not the usual one, an
// application has written a lock of its own in the same form.
func (bullJobs) Learn(e Entry, d *Decoded, answers []any) Extra {
	switch job, told := bullRunIn(answers); {
	case job.runs():
		*d = job.decode(e)
	case told && d.Confidence == Possible:
		*d, _ = unknown{}.Recognise(e)
		d.Library = Unknown
	}
	return Extra{}
}

// bullRun is what a job tells of its run.
type bullRun struct {
	worker  string // its name, where it has one
	began   time.Time
	counted bool // the job counts its starts, which Bull does not
}

func bullRunIn(answers []any) (job bullRun, told bool) {
	if len(answers) != 1 {
		return job, false
	}
	fields := wordsIn(answers[0])
	if len(fields) != 3 {
		return job, false
	}
	if began, ok := millis(fields[1]); ok {
		job = bullRun{worker: fields[0], began: began, counted: fields[2] != ""}
	}
	return job, true
}

func (j bullRun) runs() bool { return !j.began.IsZero() }

// decode reads the lock of a job that runs, whatever its prefix and token are.
func (j bullRun) decode(e Entry) Decoded {
	d := bullLock(e, Certain)
	d.Library = bullMQ{}.Name()
	if isUUID4(e.Value) && !j.counted {
		d.Library = bull{}.Name()
	}
	if _, numbered := bullWorker(e.Value); !numbered {
		// Another dialect may have recognised the entry, see [Decoded.Releaser].
		d.Candidates = []string{d.Library}
	}
	h := &d.Holders[0]
	h.Owner, h.Since = cmp.Or(j.worker, h.Owner), j.began
	return d
}

// bull is the older Bull, whose token is the queue's instance alone.
type bull struct{ bullJobs }

func (bull) Name() string { return "bull" }

func (bull) settings(string) Settings { return Settings{TTL: "lockDuration"} }

func (bull) Patterns() []string { return bullMQ{}.Patterns() }

func (bull) usual() Habits { return bullHabits }

func (bull) Recognise(e Entry) (Decoded, bool) {
	job, named := bullJob(e.Key)
	if !named || !strings.HasPrefix(job, "bull:") && !strings.HasPrefix(job, "{bull}:") || !isUUID4(e.text()) {
		return Decoded{}, false
	}
	return bullLock(e, Likely), true
}

// repeats: the token is made once for a queue.
func (bull) repeats(string) bool { return true }

var bullHabits = Habits{
	Renews:      15 * time.Second,
	Consequence: "the queue will treat the job as stalled and run it again, whether or not its worker continues",
}

// bullJob returns the key of the job that a lock belongs to; the lock's key is
// prefix, queue and job in front of :lock.
func bullJob(key string) (job string, ok bool) {
	job, ok = strings.CutSuffix(key, ":lock")
	if !ok || strings.Count(job, ":") < 2 || job[0] == ':' || strings.Contains(key, "::") {
		return "", false
	}
	return job, true
}
