package output

import (
	"cmp"
	"encoding/binary"
	"io"
	"slices"
	"strings"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/internal/document"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
)

// LongTable is the table of ls and ls -o wide. It keeps one string for each row, not the locks,
// since they may be millions.
type LongTable struct {
	out  io.Writer
	wide bool
	// unusual marks the columns in which a row lacks the usual value.
	unusual []bool
	page    *Page
	target  inspect.Target
	rows    []packedRow
	styles  [][]Style // each combination that a row has
	widest  []Cell    // of each column
	widths  []int     // of those cells
}

type packedRow struct {
	place, part int16 // the rank of its status, and the index of its deployment
	styles      int32
	head        uint64 // eight bytes of the key, set by sort
	key         string
	cells       text.Safe  // each ended by a newline, which no cell has
	owners      []claimant // only on a terminal
}

func (r *packedRow) cell(column int) text.Safe {
	rest := r.cells
	for range column {
		rest = rest[strings.IndexByte(string(rest), '\n')+1:]
	}
	return rest[:strings.IndexByte(string(rest), '\n')]
}

// NewLongTable returns an empty table of locks, which Print writes to out through pg.
func NewLongTable(pg *Page, out io.Writer, target inspect.Target, wide bool) *LongTable {
	t := &LongTable{out: out, wide: wide, page: pg, target: target}
	if wide {
		pg.Width = 0 // -o wide is never truncated
	}
	return t
}

// Locks writes the table of one deployment, or of several with a column for their names.
func (pg *Page) Locks(out io.Writer, wide bool, parts ...document.Part) error {
	t := NewLongTable(pg, out, parts[0].Target, wide)
	for i := range parts {
		t.add(i, parts[i])
	}
	return t.print(parts...)
}

func (t *LongTable) columns(p document.Part) []lockColumn {
	store := t.target.Store
	if p.Deployment != "" {
		store = dialect.Redis // all deployments share its columns, whatever their stores
	}
	columns := listColumns(t.page.Options, store)
	if t.wide {
		columns = wideColumns(t.page.Options, store, p.At)
	}
	deployment := lockColumn{
		Title: "DEPLOYMENT", Hide: p.Deployment == "",
		Cell: func(*lockRow) Cell { return Cell{text.Clean(p.Deployment), Plain} },
	}
	return withoutHidden(slices.Insert(columns, 1, deployment))
}

// Add adds a row for each lock.
func (t *LongTable) Add(at time.Time, locks []*inspect.Lock) {
	t.add(0, document.Part{Snapshot: inspect.Snapshot{At: at, Locks: locks}})
}

func (t *LongTable) add(part int, p document.Part) {
	columns := t.columns(p)
	if t.widest == nil {
		t.widest = make([]Cell, len(columns))
		t.widths = make([]int, len(columns))
		t.unusual = make([]bool, len(columns))
	}

	styles := make([]Style, len(columns))
	cells := make([]text.Safe, len(columns)+1) // the last one stays empty
	var row lockRow
	for _, l := range p.Locks {
		row = lockRow{l, lockdesc.Of(l, p.At)}
		for i, column := range columns {
			c := column.Cell(&row)
			cells[i] = c.Text
			styles[i] = c.Style
			t.unusual[i] = t.unusual[i] || c.Text != column.usual
			if w := text.Width(c.Text); w > t.widths[i] && (t.page.Width > 0 || w <= maxPadding) {
				t.widest[i] = c
				t.widths[i] = w
			}
		}

		n := slices.IndexFunc(t.styles, func(s []Style) bool { return slices.Equal(s, styles) })
		if n < 0 {
			n = len(t.styles)
			t.styles = append(t.styles, slices.Clone(styles))
		}
		t.rows = append(t.rows, packedRow{
			place:  int16(row.Status.Rank()),
			part:   int16(part),
			styles: int32(n),
			key:    l.ID.Key,
			cells:  text.Join(cells, "\n"),
		})
		if t.page.Width > 0 {
			t.rows[len(t.rows)-1].owners = claimantsOf(t.page.Format(), row.Holders)
		}
	}
}

// sort puts the worst status first, then goes by key. Most comparisons need only the bytes that
// follow the keys' common prefix; with these in the row they do not wait for memory.
func (t *LongTable) sort() {
	if len(t.rows) == 0 {
		return
	}
	common := t.rows[0].key
	for i := range t.rows {
		for !strings.HasPrefix(t.rows[i].key, common) {
			common = common[:len(common)-1]
		}
	}
	for i := range t.rows {
		var head [8]byte
		copy(head[:], t.rows[i].key[len(common):])
		t.rows[i].head = binary.BigEndian.Uint64(head[:])
	}

	slices.SortFunc(t.rows, func(a, b packedRow) int {
		if a.place != b.place {
			return cmp.Compare(a.place, b.place)
		}
		if a.head != b.head {
			return cmp.Compare(a.head, b.head)
		}
		return cmp.Or(strings.Compare(a.key, b.key), cmp.Compare(a.part, b.part))
	})
}

// Print sorts the rows and writes the table.
func (t *LongTable) Print(s inspect.Snapshot) error { return t.print(document.Part{Snapshot: s}) }

func (t *LongTable) print(parts ...document.Part) error {
	if len(t.rows) == 0 && t.page.Width > 0 {
		return nil // a terminal is told what was scanned instead, but an empty file would look like a failed command
	}

	t.sort()
	pg := t.page
	shape := NewTable(nil, t.columns(parts[0]))
	shape.Rows = [][]Cell{t.widest}
	for i, unusual := range t.unusual {
		shape.Columns[i].onlyUsual = !t.wide && !unusual && shape.Columns[i].usual != ""
	}

	widths := shape.fit(pg.Width)
	row := shape.titles()
	shape.shorten(pg.Options, widths, len(t.rows), func(row, column int) text.Safe { return t.rows[row].cell(column) })
	shape.line(&pg.Buffer, pg.Options, widths, row, nil)
	for _, r := range t.rows {
		for i, st := range t.styles[r.styles] {
			end := strings.IndexByte(string(r.cells), '\n')
			row[i] = Cell{r.cells[:end], st}
			r.cells = r.cells[end+1:]
		}
		if pg.Len() > 64<<10 {
			if err := pg.Print(t.out); err != nil {
				return err
			}
		}
		shape.line(&pg.Buffer, pg.Options, widths, row, r.owners)
	}

	for _, p := range parts {
		if t.wide && len(p.Findings) > 0 {
			pg.DeploymentHeading(p.Deployment)
			pg.NodeFindings(p.Findings)
		}
	}
	return pg.Print(t.out)
}
