package democmd

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"dlock/demo"
)

// demoSaleJSON is the worst flash sale of a mode.
type demoSaleJSON struct {
	Phones        int64  `json:"phones"`
	Sold          int64  `json:"sold"`
	Oversold      int64  `json:"oversold"`
	StaleAccepted int64  `json:"stale_writes_accepted"`
	StaleRejected int64  `json:"stale_writes_rejected"`
	Verdict       string `json:"verdict"`
	Why           string `json:"verdict_cause"`
}

func newSaleJSON(s demo.Sale) *demoSaleJSON {
	if s.Number == 0 {
		return nil
	}
	word, why := s.Verdict()
	return &demoSaleJSON{s.Phones, s.Sold, s.Oversold(), s.StaleAccepted, s.StaleRejected, strings.ToLower(word), why}
}

// writeSales writes a row for each mode's worst sale, and then the cause of each verdict.
func (t results) writeSales(b *strings.Builder) {
	const row = "%-9s %-17s %-7s %5v %8v %8v %8v  %s\n"
	fmt.Fprintf(b, "\n%-54s%s\n", "worst result per mode", "stale writes")
	fmt.Fprintf(b, row, "approach", "mode", "fencing", "sold", "oversold", "accepted", "rejected", "verdict")

	var verdicts []string
	modesOf := make(map[string][]string)
	for _, group := range approaches {
		approach := group.title
		for _, mode := range group.modes {
			i := slices.IndexFunc(t.Modes, func(m demoModeJSON) bool { return m.Mode == string(mode) && m.Sale != nil })
			if i < 0 {
				continue
			}
			s := t.Modes[i].Sale
			word := strings.ToUpper(s.Verdict)
			fmt.Fprintf(b, row, approach, mode, fencing(mode), s.Sold,
				s.Oversold, s.StaleAccepted, s.StaleRejected, word)
			verdict := word + ": " + s.Why
			if modesOf[verdict] == nil {
				verdicts = append(verdicts, verdict)
			}
			approach = ""
			modesOf[verdict] = append(modesOf[verdict], string(mode))
		}
	}

	b.WriteByte('\n')
	slices.Sort(verdicts)
	for _, v := range verdicts {
		fmt.Fprintf(b, "%s\n", wrapAt(v+" ("+strings.Join(modesOf[v], ", ")+")", 2))
	}
	fmt.Fprintf(b, "\n%s\n", wrapAt("A write is stale if the stock changed after the buyer read it. "+
		"If the database accepts it, earlier sales are overwritten. "+
		"Each lock holder gets a higher fencing token, so a database that checks tokens can reject a former holder's write.", 0))
}

func fencing(mode demo.Mode) string {
	switch info, _ := mode.Info(); {
	case info.Fenced:
		return "yes"
	case info.Locks():
		return "no"
	default:
		return "-"
	}
}

// awaitSale waits until the current mode's first sale is sold out or stuck. The limit is far
// beyond the two TTLs that the default faults take.
func awaitSale(ctx context.Context, d Demo) {
	limit := time.After(time.Minute + 4*d.Status().TTL)
	poll := time.Tick(50 * time.Millisecond)
	for s := d.Status().Sale; s.Number == 1 && s.SoldOut.IsZero() && !s.Stuck; s = d.Status().Sale {
		select {
		case <-poll:
		case <-limit:
			return
		case <-d.Done():
			return
		case <-ctx.Done():
			return
		}
	}
}
