package lockrows

import (
	"cmp"
	"context"
	"slices"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/store"
	"dlock/inspect/timeorder"
)

// Request selects the rows to read.
type Request struct {
	// Key names a table or a row. Without it the rule picks the tables, and Globs, if any, select among their rows.
	Key   string
	Globs []string
	// Mute has the globs of the rows that are not listed unless Key names them.
	Mute []string
	// Limit is the time for all reads.
	Limit time.Duration
}

const (
	// Scans begin within scanTime. The last read of a table ends within lastReadTime, and its rows are
	// watched for the rest of the limit. Both shrink in proportion for a limit below usualLimit.
	scanTime     = 6 * time.Second
	lastReadTime = 2200 * time.Millisecond
	usualLimit   = 14200 * time.Millisecond
	// flagInterval is how often a bare flag is read, since only seeing it clear tells one hold from the next.
	flagInterval = 500 * time.Millisecond
	// rowInterval is how often other rows are read in a longer run, so that an interrupted one has a result.
	rowInterval = usualLimit - scanTime - lastReadTime
)

// Watch reads the held rows, and later reads them again to return those that have not changed. It
// returns at once if none is held.
func Watch(ctx context.Context, server Server, syntax Syntax, r Request) *Result {
	scale := func(d time.Duration) time.Duration {
		return time.Duration(float64(d) * min(1, float64(r.Limit)/float64(usualLimit)))
	}
	return watch(ctx, server, syntax, r, scale(scanTime), r.Limit-scale(scanTime+lastReadTime))
}

func watch(ctx context.Context, server Server, syntax Syntax, r Request, forScans, window time.Duration) *Result {
	ctx, cancel := context.WithTimeout(ctx, r.Limit)
	defer cancel()

	w := watcher{Request: r, lastScan: store.Now().Add(forScans), window: window}
	w.lastRead = w.lastScan.Add(w.window)
	result := &Result{Syntax: syntax}
	w.session, result.Err = newSession(ctx, server, syntax)
	if result.Err != nil {
		return result
	}

	result.Database = w.database
	result.IsMariaDB = w.isMariaDB
	tables, err := w.tables(ctx, r.Key)
	if err != nil {
		result.Err = err
		return result
	}
	result.SeesNoTable = syntax == MySQL && len(tables) == 0

	var selected []lockTable
	if r.Key != "" {
		selected, result.Similar = w.findNamed(ctx, tables, r.Key)
	} else {
		selected = pickAll(tables, r.Globs)
	}
	for _, t := range w.run(ctx, selected) {
		result.Tables = append(result.Tables, w.resultOf(t))
	}
	return result
}

type watcher struct {
	*session
	Request
	// lastScan and lastRead are when the last scan and the last of all reads should begin.
	lastScan, lastRead time.Time
	// window is for how long a row must stay the same.
	window time.Duration
}

// watched is a table with what has been read of it.
type watched struct {
	lockTable
	unread Unread
	err    error
	// wasHeld counts the rows of the scan. records has those that every later read has found the same.
	wasHeld   int
	records   []record
	truncated bool
	// due is the time of the next read, and end that of the last.
	scanned, read, due, end time.Time
}

// run sends one statement at a time. Scans and due reads take turns, so that neither can use up the time of the other.
func (w *watcher) run(ctx context.Context, tables []lockTable) []*watched {
	var all, unscanned, pending []*watched
	for _, t := range tables {
		one := &watched{lockTable: t, unread: w.obstacle(t)}
		all = append(all, one)
		if one.unread == OutOfTime {
			unscanned = append(unscanned, one)
		}
	}

	schedule := func(t *watched) {
		if t.unread == OutOfTime {
			at, _ := slices.BinarySearchFunc(pending, t, func(a, b *watched) int { return a.due.Compare(b.due) })
			pending = slices.Insert(pending, at, t)
		}
	}

	for first := true; ctx.Err() == nil && len(unscanned)+len(pending) > 0; first = false {
		if !first && store.Now().After(w.lastScan) {
			unscanned = nil
		}
		if len(unscanned) > 0 {
			w.read(ctx, unscanned[0])
			schedule(unscanned[0])
			unscanned = unscanned[1:]
		}

		if len(pending) == 0 || len(unscanned) > 0 && store.Now().Before(pending[0].due) {
			continue
		}
		t := pending[0]
		pending = pending[1:]
		select {
		case <-time.After(time.Until(t.due)):
			w.read(ctx, t)
			schedule(t)
		case <-ctx.Done():
		}
	}
	return all
}

// obstacle returns what the catalog has against reading a table, or else OutOfTime, which stands until its last read.
func (w *watcher) obstacle(t lockTable) Unread {
	switch {
	case len(t.selected) == 0:
		return NoLockColumns
	case slices.ContainsFunc(slices.Concat(t.selected, t.ends()), func(c *column) bool { return c.denied }):
		return Denied
	case t.rowSecurity:
		return RowSecurity
	case t.blocksWriters && !t.dedicated && w.Key == "":
		return BlocksWriters
	}
	return OutOfTime
}

// read scans a table, or reads its rows again. A table that fails is not tried again, since it may be
// locked or too large.
func (w *watcher) read(ctx context.Context, t *watched) {
	began := store.Now()
	rows, err := w.query(ctx, len(t.selected), w.selectHeld(t.lockTable, w.now(), t.records))
	switch {
	case err != nil && ctx.Err() != nil:
		return
	case err != nil && evidence.FailureOf(err).Cause == evidence.Denied:
		t.unread = Denied
		return
	case err != nil:
		t.unread = Failed
		t.err = err
		return
	}

	t.read = store.Now()
	if t.scanned.IsZero() {
		w.keepScanned(ctx, t, rows)
	} else {
		t.records = slices.DeleteFunc(t.records, func(r record) bool {
			return !slices.ContainsFunc(rows, func(again []value) bool { return slices.Equal(again, r) })
		})
	}

	wasLast := t.read != t.scanned && !began.Before(t.end)
	needsLongScan := !t.dedicated && len(t.primaryKey()) == 0
	switch {
	case wasLast || len(t.records) == 0:
		t.unread = WasRead
	case needsLongScan:
		t.due = t.end
	case t.isBareFlag():
		t.due = timeorder.Earlier(t.end, t.read.Add(flagInterval))
	default:
		t.due = timeorder.Earlier(t.end, t.read.Add(rowInterval))
	}
}

// keepScanned stores the wanted rows of a table's first read, and sets the time of its last read.
func (w *watcher) keepScanned(ctx context.Context, t *watched, rows [][]value) {
	t.truncated = len(rows) == MostRows
	if t.truncated {
		rows = w.withNewest(ctx, t.lockTable, rows)
		t.read = store.Now()
	}
	for _, r := range rows {
		if w.wants(t.lockTable, r) {
			t.records = append(t.records, r)
		}
	}
	t.wasHeld = len(t.records)
	t.scanned = t.read
	t.end = timeorder.Earlier(t.read.Add(w.window), w.lastRead)
}

// withNewest adds to a truncated scan, whose rows may all be leftovers from long ago. Without a primary
// key, further rows could not be read again.
func (w *watcher) withNewest(ctx context.Context, t lockTable, rows [][]value) [][]value {
	if t.since == nil || len(t.primaryKey()) == 0 {
		return rows
	}
	newest, _ := w.query(ctx, len(t.selected), w.selectNewest(t, w.now())) // the table is reported as truncated either way
	for _, r := range newest {
		if !slices.ContainsFunc(rows, func(scanned []value) bool { return slices.Equal(scanned, r) }) {
			rows = append(rows, r)
		}
	}
	return rows
}

func (w *watcher) wants(t lockTable, r record) bool {
	if w.Key != "" {
		return true
	}
	key := t.keyOf(r)
	return (len(w.Globs) == 0 || t.matchesRow(w.Globs, key)) && !t.matchesRow(w.Mute, key)
}

func (w *watcher) resultOf(t *watched) Table {
	if t.unread == OutOfTime && t.read.Sub(t.scanned) >= rowInterval {
		t.unread = WasRead
	}
	result := Table{Key: t.key(), Only: t.only, Truncated: t.truncated, Unread: t.unread, Err: t.err, Held: t.wasHeld}
	if t.unread != WasRead {
		return result
	}

	result.ExpiryAsUTC = t.held == byExpiry && t.expiry.kind == kindTime
	now := w.now()
	_, isPicked := pick(t.table)
	for _, r := range t.records {
		row := Row{
			Key:       t.keyOf(r),
			Holder:    t.valueOf(r, t.holder).String,
			Unchanged: t.read.Sub(t.scanned),
			BareFlag:  t.isBareFlag(),
		}
		since := t.valueOf(r, t.since)
		expiry := t.valueOf(r, t.expiry)
		row.Since = since.String
		row.Expiry = expiry.String
		began := instant(t.since, since)
		ends := instant(t.expiry, expiry)
		if !began.IsZero() && began.Before(now) {
			row.Age = new(now.Sub(began))
		}
		if !ends.IsZero() {
			row.TTL = new(ends.Sub(now))
		}

		row.ExpiredIfUTC = result.ExpiryAsUTC && t.only != "" && expiry.String < now.UTC().Format(time.DateTime)
		row.MayBeData = !isPicked
		row.Update, row.Veto = w.update(t.lockTable, r)
		if row.Veto == NoVeto && w.isReadOnly {
			row.Update = ""
			row.Veto = ReadOnlyServer
		}
		result.Rows = append(result.Rows, row)
	}

	// The times of one column sort as text, with or without a zone.
	slices.SortFunc(result.Rows, func(a, b Row) int {
		return cmp.Or(cmp.Compare(a.Since, b.Since), cmp.Compare(a.Key, b.Key))
	})
	return result
}
