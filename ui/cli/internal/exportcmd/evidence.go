package exportcmd

import (
	"compress/gzip"
	"io"
	"net/http"
	"strings"
	"time"

	"dlock/inspect"
	"dlock/ui/cli/internal/exported"
	"dlock/ui/cli/internal/shared"
	"dlock/ui/internal/document"
)

// maxEvidenceReaders allows for everyone who is paged at once. Each reader keeps a snapshot in memory.
const maxEvidenceReaders = 16

// evidence serves the short form of /locks, with which other dlock commands start.
func (e *exporter) evidence(w http.ResponseWriter, r *http.Request, asked []*deployment, snapshots []document.Part) {
	defer e.evidenceReaders.Add(-1)
	if e.evidenceReaders.Add(1) > maxEvidenceReaders {
		writeBusy(w, "too many clients are reading the locks; try again")
		return
	}

	query := exported.QueryOf(r.URL.Query())
	var parts []exported.Part
	for i, d := range asked {
		if query.NoLocks {
			snapshots[i].Locks = nil
		}
		parts = append(parts, exported.Part{
			Served: e.served(snapshots[i]), StuckAfter: d.stuckAfter, LastSeen: d.collector.StatedLastSeen(), Started: d.started,
			Problems: query.SelectProblems(d.problems(), e.servedLock),
		})
	}
	w.Header().Set("Content-Type", "application/json")
	isPacked := strings.Contains(r.Header.Get("Accept-Encoding"), "gzip")
	if isPacked {
		w.Header().Set("Content-Encoding", "gzip")
	}
	paced := &pacedWriter{w, http.NewResponseController(w), time.Now().Add(responseTimeout)}
	now := e.all[0].now()
	_ = paced.control.Flush() // the reader takes the arrival of the header for the time now

	var out io.Writer = paced
	finish := func() error { return nil }
	if isPacked {
		packer, _ := gzip.NewWriterLevel(paced, gzip.BestSpeed) // the level is valid
		out = packer
		finish = packer.Close
	}
	if exported.Write(out, parts, query, now) != nil || finish() != nil {
		panic(http.ErrAbortHandler) // so that the client does not take the response for complete
	}
}

func (e *exporter) servedLock(l *inspect.Lock) shared.Part {
	return e.served(document.Part{Snapshot: inspect.Snapshot{Locks: []*inspect.Lock{l}}})
}
