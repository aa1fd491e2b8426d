package demo

import "testing"

func TestWorstSaleReturnsWhenAStuckSaleContinues(t *testing.T) {
	t.Parallel()
	r := &round{tally: new(tally)}
	var sales [4]sale
	for i, step := range []struct {
		number, sold int64
		stuck        bool
		worst        int64
	}{
		{1, 120, false, 1},
		{2, 10, false, 1},
		{2, 10, true, 2},
		{3, 10, true, 3},
		{3, 11, false, 2},
		{2, 11, false, 1},
		{3, 121, false, 3},
	} {
		s := &sales[step.number]
		s.round = r
		s.update(func() { s.Sale = Sale{Number: step.number, Phones: phones, Sold: step.sold, Stuck: step.stuck} })
		if r.tally.Sale.Number != step.worst {
			t.Errorf("step %d: the worst sale is %d, want %d", i, r.tally.Sale.Number, step.worst)
		}
	}
}
