package redis

import (
	"context"
	"time"

	"dlock/inspect/evidence"
)

const (
	// maxQueuedPages is about what a nearby server sends in a second.
	maxQueuedPages = 128
	// namesPerBatch is how many names are filtered together, which saves round trips.
	namesPerBatch = 10_000
	// The pause after a failure doubles from firstReaderPause to maxReaderPause.
	firstReaderPause, maxReaderPause = time.Second, time.Minute
)

// pageReader fetches the pages of a pass in the background between polls, on a connection of its own. It advances a
// copy of the pass. The original advances only when a poll processes the pages, so any page that is dropped is fetched
// again. The reader can therefore stop at any time without losing a name, and it stops on any error.
type pageReader struct {
	pages   chan *page // nil while it is not running
	cancel  context.CancelFunc
	pause   time.Duration
	nextTry time.Time
}

func (r *pageReader) isRunning() bool { return r.pages != nil }

// hasFailed reports whether no page has arrived since the last failure.
func (r *pageReader) hasFailed() bool { return r.pause > 0 }

// readerJob has the settings that all [pageReader] goroutines of one scan share.
type readerJob struct {
	pacer   *pacer
	runID   string        // of the server that the cursors are from, "" if it is unknown
	maxIdle time.Duration // a reader stops if no poll has taken its pages for this long
}

// start begins to fetch pages from a pass's cursor. It does nothing while the reader runs, or pauses after a failure.
func (r *pageReader) start(ctx context.Context, job readerJob, from pass) {
	if r.isRunning() || job.pacer.server.Now().Before(r.nextTry) {
		return
	}
	ctx, r.cancel = context.WithCancel(ctx)
	r.pages = make(chan *page, maxQueuedPages)
	go job.read(ctx, from, r.pages)
}

// stop ends the reader, and drops the pages that were not taken.
func (r *pageReader) stop() {
	if r.isRunning() {
		r.cancel()
		r.pages = nil
	}
}

// take returns the next pages that have arrived, and their names.
func (r *pageReader) take(now time.Time) (pages []*page, names []string) {
	for r.isRunning() && len(names) < namesPerBatch {
		select {
		case one, ok := <-r.pages:
			if !ok {
				r.fail(now)
				return pages, names
			}
			r.pause = 0
			pages = append(pages, one)
			names = append(names, one.names...)
			if one.cursor == 0 {
				r.stop()
			}
		default:
			return pages, names
		}
	}
	return pages, names
}

func (r *pageReader) fail(now time.Time) {
	r.stop()
	r.pause = min(max(firstReaderPause, 2*r.pause), maxReaderPause)
	r.nextTry = now.Add(r.pause)
}

func (j readerJob) read(ctx context.Context, at pass, pages chan<- *page) {
	defer close(pages)
	own, err := j.pacer.server.withOwnConnection()
	if err != nil {
		return
	}
	defer func() { _ = own.node.Close() }()
	if !own.connectsTo(ctx, j.runID) {
		return
	}
	connections := own.node.Connections()

	for at.running && !j.pacer.replaced.Load() {
		one, err := fetchPaced(ctx, own, j.pacer, &at)
		// A new connection may lead to another server, for which the cursor means nothing.
		if err != nil || own.node.Connections() != connections {
			return
		}
		at.advance(one)
		select {
		case pages <- one:
		case <-time.After(j.maxIdle):
			return
		case <-ctx.Done():
			return
		}
	}
}

// withOwnConnection returns a second [server] value for the same Redis server, with a separate connection, so that its
// commands do not queue behind those of polls. The caller must close the node of the result.
func (srv *server) withOwnConnection() (*server, error) {
	n, err := srv.node.Duplicate()
	if err != nil {
		return nil, err
	}
	return &server{name: srv.name, node: n, of: srv.of, Options: srv.Options, facts: srv.known()}, nil
}

// connectsTo opens the connection, so that connecting does not count as a slow page. It reports whether the server has
// the given run ID, since a load balancer may send each connection to another server. Any server will do if runID is
// "".
func (srv *server) connectsTo(ctx context.Context, runID string) bool {
	if runID == "" {
		return srv.ping(ctx, new(cost)) == nil
	}
	replies, _, err := srv.sendAll(ctx, new(cost), [][]any{{"info", "server"}})
	if err != nil {
		return false
	}
	var facts evidence.Facts
	info, _ := replies[0].Val().(string)
	readInfo(&facts, info)
	return facts.RunID == runID
}
