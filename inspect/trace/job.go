package trace

import (
	"fmt"
	"slices"

	"dlock/inspect/internal/timetext"
)

// This file replays the libraries that acquire a lock when a job is queued. The producer acquires and a worker
// releases, so a hold lasts through the queue and the run, and its client is never the one that overran.

// finishJob replays a worker's DEL. It does not say which job is done, so it is taken for the stored one. If the key is
// free, there is one DEL more than there were stored jobs, and so a job whose lock had expired has finished too.
func (l *lock) finishJob(o *op) {
	l.settle(o.at, true)
	if current := l.current(); current != nil {
		current.worker = o.client
		l.release(current, o)
	} else if late := l.unfinishedJob(o.at); late != nil {
		l.reportLate(late, o, Likely)
		l.finish(late, o)
	}
	// The first attempt of a period has probably queued this job, so its producer does not wait.
	i := slices.IndexFunc(l.waits, l.isOpen)
	triedOnce := i >= 0 && l.waits[i].attempts == 1 && !l.waits[i].replaced
	if triedOnce && !l.known() {
		l.endWait(l.waits[i])
		l.failures = max(0, l.failures-1)
	}
	l.drop((*hold).stored)
	l.markDeleted()
}

// unfinishedJob returns the latest job that has lost its lock and may still be queued or running.
func (l *lock) unfinishedJob(now instant) *hold {
	for _, h := range slices.Backward(l.holds) {
		if l.known() && h.mayAct(now) && h.releasedAt == 0 {
			return h
		}
	}
	return nil
}

// JobExpirySummary is [ExpirySummary] for a lock that a producer acquires and a worker releases.
const JobExpirySummary = "A job's lock expired without a release, and a second job was then queued. " +
	"The first was still queued or running, or its worker crashed."

func (f *Finding) describeJobOverrun(in overrun) {
	h := in.hold
	second := in.second
	o := in.op
	f.Clients = nil
	f.describeJob(h, "a job")
	if h.workerAt != 0 && h.workerAt < o.at {
		f.step(h.workerAt, h.worker, "took the job from the queue")
	}
	f.step(h.ended, client{}, "the lock expired")
	if second != nil {
		f.describeJob(second, "a second job")
	}

	both := fmt.Sprintf(" A second job was queued, and for at least %s both were queued or running.",
		timetext.Precise(in.overlap))
	switch {
	case in.action == noAction:
		f.Summary = JobExpirySummary
	case second == nil:
		f.Summary = fmt.Sprintf("A job's lock expired before %s had finished the job. No second job was seen.",
			o.client.name())
	case in.action == lateDelete:
		f.Summary = "A job's lock expired before a worker had finished the job." + both +
			" A DEL does not show which of them its worker ran."
		if second.releasedAt != 0 {
			f.step(second.releasedAt, second.worker, "finished one of the jobs, and deleted the lock")
		}
	default:
		f.Summary = fmt.Sprintf("A job's lock expired before %s had finished the job.", o.client.name()) + both
	}
	f.describeLateAction(in)
}

// describeJob adds how a job's hold began. The producer is not listed among the finding's clients.
func (f *Finding) describeJob(h *hold, job string) {
	clients := f.Clients
	switch {
	case !h.startSeen:
		f.step(h.start, client{}, job+" held the lock")
	case h.ttl() > 0:
		f.step(h.start, h.client,
			fmt.Sprintf("queued %s, and locked it with a TTL of %s", job, timetext.Precise(h.ttl())))
	default:
		f.step(h.start, h.client, "queued "+job+", and locked it")
	}
	f.Clients = clients
}
