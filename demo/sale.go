package demo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"dlock/demo/store"
	"dlock/lockcore/fence"
)

// Sale is one flash sale, counted from the database's replies. The zero value is no sale.
type Sale struct {
	// Number counts the sales of a mode from 1, and Phones is the initial stock.
	Number, Phones int64
	// Sold counts the orders that the database accepted, and Stock is what its row says is
	// left. They add up to Phones unless an update was lost.
	Sold, Stock int64
	// Rejected counts the requests that found the queue full or the phones sold out.
	Rejected int64
	// StaleAccepted and StaleRejected count the writes of a buyer whose stock had changed
	// since it read it.
	StaleAccepted, StaleRejected int64
	// Race is the race condition that explains the result best.
	Race Race
	// Stuck says that a lock without a TTL, which no client will release, blocks the sale.
	Stuck bool
	// SoldOut is when a buyer first read a stock of 0, and Restock when the next sale
	// opens. Both are zero before that, and Restock stays zero with [Config.SingleSale].
	SoldOut, Restock time.Time
}

// Race is two buyers that read the same stock.
type Race struct {
	// Late writes last. First has read the same stock and sold a phone; it is "" until then.
	Late, First string
	// LateToken and FirstToken are their fencing tokens, 0 where the database checks none.
	LateToken, FirstToken int64
	// Read is the stock that both read, and Found the stock when Late's write arrived.
	Read, Found int64
	// Paused says that Late was paused between its read and its write.
	Paused bool
	// Accepted and Rejected are the database's reply to that write; neither is set before it.
	Accepted, Rejected bool
}

// Oversold counts the orders for which there is no phone.
func (s Sale) Oversold() int64 { return max(0, s.Sold-s.Phones) }

// Verdict is the result in a word (CORRECT, OVERSOLD, STUCK or unfinished) and its cause in
// a few more.
func (s Sale) Verdict() (word, why string) {
	switch {
	case s.Stuck:
		return "STUCK", "orphaned lock with no TTL"
	case s.Oversold() > 0 && s.Race.Paused:
		return "OVERSOLD", "paused holder, no fencing"
	case s.Oversold() > 0:
		return "OVERSOLD", "buyers read the same stock"
	case s.SoldOut.IsZero():
		return "unfinished", fmt.Sprintf("%d of %d sold so far", s.Sold, s.Phones)
	case s.Race.Rejected && s.Race.LateToken > 0:
		return "CORRECT", "stale write rejected"
	case s.StaleRejected > 0:
		return "CORRECT", "stale writes were retried"
	case s.Race.Paused:
		return "CORRECT", "buyers waited for the lock"
	default:
		return "CORRECT", "no holder was paused"
	}
}

// severity orders sales, so that a good sale does not hide a bad one of the same mode.
func (s Sale) severity() []int64 {
	flag := map[bool]int64{true: 1}
	return []int64{flag[s.Stuck], s.Oversold(), s.StaleAccepted, flag[!s.SoldOut.IsZero()]}
}

// sale is a sale in progress. It is safe for concurrent use.
type sale struct {
	round *round
	shelf int
	item  string

	// writing is held during a write, so that writes are counted in the database's order.
	writing sync.Mutex

	mu sync.Mutex
	Sale
	version int64               // the row's count of writes
	sellers map[int64]*purchase // who first wrote over each version
	faults  saleFaults
}

// openSale restocks a shelf.
func (r *round) openSale(ctx context.Context, db *store.Store, shelf int, number int64) error {
	s := &sale{
		round: r, shelf: shelf, item: fmt.Sprintf("phone-%d-%d", shelf, number),
		Sale: Sale{Number: number, Phones: r.first, Stock: r.first}, sellers: make(map[int64]*purchase),
	}
	if err := db.Add(ctx, r.run, s.item, r.first); err != nil {
		return err
	}
	r.sales[shelf].Store(s)
	return nil
}

// update changes the sale, and keeps the mode's worst sale in its results.
func (s *sale) update(change func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change()
	s.round.count(func(t *tally) { t.Sale = t.worstSales.update(s) })
}

// saleCopy is a sale as it was at its last change.
type saleCopy struct {
	Sale
	of *sale
}

// worstSales has the worst sale that is not stuck, followed by those that are. A stuck sale
// continues when its lock is deleted, and another sale may then be the worst again.
type worstSales []saleCopy

// update records a change of s and returns the worst sale. The caller holds s.mu.
func (w *worstSales) update(s *sale) Sale {
	all := slices.DeleteFunc(*w, func(c saleCopy) bool { return c.of == s })
	all = append(all, saleCopy{s.Sale, s})
	slices.SortStableFunc(all, func(a, b saleCopy) int { return slices.Compare(a.severity(), b.severity()) })
	if len(all) > 1 && !all[1].Stuck {
		all = slices.Delete(all, 0, 1)
	}
	*w = all
	return all[len(all)-1].Sale
}

// currentSale is the sale of the first shelf, zero in other scenarios.
func (r *round) currentSale() Sale {
	if len(r.sales) == 0 {
		return Sale{}
	}
	s := r.sales[0].Load()
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.Sale
}

// restockDelay is how long the result of a paced sale stays on the screen.
const restockDelay = 10 * time.Second

// soldOut rejects a buyer that found no stock. The first such buyer ends the sale, and opens the next if there is one.
func (s *sale) soldOut(w *worker) {
	r := s.round
	restocks := false
	delay := time.Duration(0)
	if r.paced {
		delay = restockDelay
	}

	s.update(func() {
		s.Rejected++
		if s.SoldOut.IsZero() {
			s.SoldOut = time.Now()
			restocks = !w.demo.config.SingleSale
		}
		if restocks {
			s.Restock = s.SoldOut.Add(delay)
		}
	})
	if !restocks {
		return
	}

	w.demo.set(w, Idle, "", 0, "")
	for sleep(r.ctx, delay) && r.openSale(r.ctx, w.demo.store, s.shelf, s.Number+1) != nil {
		delay = time.Second
	}
}

// purchase is one buyer's access to the stock, which counts the database's replies.
type purchase struct {
	store.Access
	sale   *sale
	worker string
	token  int64
	read   int64
	paused bool
}

func buy(w *worker) job {
	shelf := w.rand.IntN(w.round.resources)
	s := w.round.sales[shelf].Load()
	w.purchase = &purchase{sale: s, worker: w.name}
	checkout := w.between(0, 500*time.Microsecond)
	if w.round.paced { // about 30 orders a second under a lock
		checkout = w.between(20*time.Millisecond, 40*time.Millisecond)
	}

	gone := false
	j := one(w.round.item(shelf), checkout, func(read store.Item) (store.Entry, bool) {
		gone = read.Amount <= 0
		return store.Entry{Amount: -1}, !gone
	})
	j.items = []string{s.item}
	j.done = func(did bool) {
		if !did && gone {
			s.soldOut(w)
		}
	}
	return j
}

// through returns the access that a worker is to use in place of in.rows. p is nil outside a sale.
func (p *purchase) through(in inside) store.Access {
	if p == nil {
		return in.rows
	}
	p.sale.update(func() {
		p.Access = in.rows
		p.paused = false
		if p.sale.round.mode.Fenced {
			p.token = in.fence
		}
	})
	return p
}

func (p *purchase) Read(ctx context.Context) (store.Item, error) {
	read, err := p.Access.Read(ctx)
	p.read = read.Amount
	return read, err
}

func (p *purchase) Write(ctx context.Context, read store.Item, e store.Entry) error {
	s := p.sale
	s.writing.Lock()
	err := ctx.Err()
	if err == nil {
		// A write that is cancelled on its way may or may not be stored, and could not be counted.
		err = p.Access.Write(context.WithoutCancel(ctx), read, e)
	}
	s.update(func() { s.count(p, read, err) })
	s.writing.Unlock()
	p.afterWrite(ctx)
	return err
}

// count records the reply to a write. The caller holds mu.
func (s *sale) count(p *purchase, read store.Item, err error) {
	accepted := err == nil
	rejected := errors.Is(err, fence.ErrStale) || errors.Is(err, store.ErrConflict)
	stale := rejected || accepted && read.Writes != s.version
	first := s.sellers[read.Writes]
	if stale || accepted && p.paused {
		race := Race{
			Late:      p.worker,
			LateToken: p.token,
			Read:      read.Amount,
			Found:     s.Stock,
			Paused:    p.paused,
			Accepted:  accepted,
			Rejected:  rejected,
		}
		if stale && first != nil {
			race.First = first.worker
			race.FirstToken = first.token
		}
		s.explainBy(race)
	}

	if rejected {
		s.StaleRejected++
	}
	if !accepted {
		return
	}
	if stale {
		s.StaleAccepted++
	}

	if first == nil {
		s.sellers[read.Writes] = p
	}
	r := &s.Race
	isStillPaused := r.Paused && !r.Accepted && !r.Rejected
	if isStillPaused && r.First == "" && r.Read == read.Amount {
		r.First = p.worker
		r.FirstToken = p.token
	}

	s.Sold++
	s.Stock = read.Amount - 1
	s.version = read.Writes + 1
	s.Stuck = false
}

// explainBy keeps the first race that did damage, and otherwise prefers that of a paused buyer.
// The caller holds mu.
func (s *sale) explainBy(race Race) {
	explainsBetter := race.Paused || race.Accepted || s.Race.Late == ""
	if s.StaleAccepted == 0 && explainsBetter {
		s.Race = race
	}
}

// modeAfterSale is the mode from before a single sale. A demo that began with the sale keeps its lock, or gets one.
// The caller holds switching.
func (d *Demo) modeAfterSale() Mode {
	if d.mode == None {
		return cmp.Or(d.modeBeforeSale, DefaultMode)
	}
	return cmp.Or(d.modeBeforeSale, d.mode)
}

// dropPendingFaults keeps a pause or a crash that found no buyer in one sale from changing the result of the next.
func (d *Demo) dropPendingFaults() {
	d.mu.Lock()
	defer d.mu.Unlock()
	clear(d.orders)
}
