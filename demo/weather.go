package demo

import (
	"math/rand/v2"
	"time"
)

// byWeather stands, among those that orders are for, for whoever is inside when
// the weather strikes.
const byWeather = ""

// weather is what happens in every large sale: one of thousands of processes
// dies in the middle of a purchase, another one stalls for longer than its lease.
// When it happens is up to the seed and the same for every mode; whom it hits is
// whoever is inside then.
func (d *Demo) weather(r *round) {
	if r.Weather == "" {
		<-r.ctx.Done()
		return
	}
	// Another stream of random numbers than those of the workers and of random
	// faults.
	chance := rand.New(rand.NewPCG(d.config.Seed, 1<<33))
	defer func() { // the next mode has its own
		d.mu.Lock()
		defer d.mu.Unlock()
		delete(d.orders, byWeather)
	}()
	wait := r.ttl / 2
	for dies := false; sleep(r.ctx, wait); dies = !dies {
		o := order{stop: r.ttl * 3 / 2}
		if dies {
			// Right after it has got the lock, or before it writes.
			o = order{crash: true, late: chance.IntN(2) == 1}
		}
		d.mu.Lock()
		d.orders[byWeather] = []order{o} // nobody may have been inside since the last one
		d.mu.Unlock()
		wait = 3*r.ttl/2 + time.Duration(chance.Int64N(int64(r.ttl)))
	}
}
