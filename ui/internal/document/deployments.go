package document

import (
	"io"
	"slices"
	"time"

	"dlock/inspect"
)

// Part is what was seen of one of several deployments.
type Part struct {
	Deployment string
	inspect.Snapshot
}

// Row is a lock with the deployment that has the lock.
type Row struct {
	Of   *Part
	Lock *inspect.Lock
}

// Rows are the locks of all parts, the worst first. Equal locks keep the order of the parts.
func Rows(parts []Part) (rows []Row) {
	for i := range parts {
		for _, l := range parts[i].Locks {
			rows = append(rows, Row{&parts[i], l})
		}
	}
	slices.SortStableFunc(rows, func(a, b Row) int { return inspect.CompareLocks(a.Lock, b.Lock) })
	return rows
}

// Deployment is one entry of a list, in place of the target of a single deployment's document.
type Deployment struct {
	Name     string    `json:"deployment"`
	At       timestamp `json:"at"`
	Complete bool      `json:"complete"`
	Target   Target    `json:"target"`
	Stated
}

// Several begins a document about several deployments, each of which a D describes.
type Several[D any] struct {
	Head
	Complete    bool `json:"complete"`
	Deployments []D  `json:"deployments"`
}

// SeveralOf begins a document; describe may add to what is said of the i-th part.
func SeveralOf[D any](parts []Part, describe func(i int, d Deployment) D) Several[D] {
	out := Several[D]{Complete: true}
	var newest time.Time
	for i, p := range parts {
		if p.At.After(newest) {
			newest = p.At
		}
		out.Complete = out.Complete && p.Complete
		d := Deployment{Name: p.Deployment, At: timestamp(p.At), Complete: p.Complete, Target: TargetOf(p.Snapshot)}
		d.Stated = StatedOf(&p.Snapshot)
		out.Deployments = append(out.Deployments, describe(i, d))
	}
	out.Head = HeadAt(newest)
	return out
}

// jsonParts is what `ls -o json` prints of several deployments.
type jsonParts struct {
	Several[Deployment]
	Locks []jsonLock `json:"locks"`
}

// WriteParts prints one document with the locks of several deployments.
func WriteParts(w io.Writer, parts []Part) error {
	rows := Rows(parts)
	empty := jsonParts{SeveralOf(parts, func(_ int, d Deployment) Deployment { return d }), []jsonLock{}}
	return writeLists(w, empty, lockRows{
		count:     len(rows),
		searched:  slices.ContainsFunc(parts, func(p Part) bool { return p.Scan.Chosen != nil }),
		onlyFound: func(i int) bool { return rows[i].Lock.OnlyFound },
		write: func(t *jsonText, i int) {
			t.deployment = rows[i].Of.Deployment
			t.lock(rows[i].Lock, rows[i].Of.At)
		},
	})
}
