package poll

import (
	"time"

	"dlock/inspect/judge"
)

// emitter emits one batch on its own goroutine while the next is being read.
type emitter struct {
	batches chan batch
	rooms   chan judge.Room // the memory of emitted batches, for reuse
	ended   chan struct{}
	err     error // set before ended is closed
}

type batch struct {
	at    time.Time
	locks []*judge.Lock
	room  judge.Room
}

// newEmitter starts a goroutine that passes each batch to emit. The goroutine calls end when it exits, which it does
// after an error from emit or after [emitter.close].
func newEmitter(emit func(time.Time, []*judge.Lock) error, end func()) *emitter {
	o := &emitter{batches: make(chan batch, 1), rooms: make(chan judge.Room, 3), ended: make(chan struct{})}
	go func() {
		defer close(o.ended)
		defer end()
		for p := range o.batches {
			o.err = emit(p.at, p.locks)
			if o.err != nil {
				return
			}
			select {
			case o.rooms <- p.room:
			default:
			}
		}
	}()
	return o
}

func (o *emitter) put(p batch) error {
	if len(p.locks) == 0 {
		return nil
	}
	select {
	case o.batches <- p:
		return nil
	case <-o.ended:
		return o.err
	}
}

func (o *emitter) room() judge.Room {
	select {
	case r := <-o.rooms:
		r.Reset()
		return r
	default:
		return judge.NewRoom()
	}
}

// close waits until all batches are emitted, and returns the error of emit.
func (o *emitter) close() error {
	close(o.batches)
	<-o.ended
	return o.err
}
