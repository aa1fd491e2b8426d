package record

import "slices"

// tuple is a struct that is recorded as an array. Each field is declared once, for comparing,
// writing and reading. A new field goes last; older readers skip it.
type tuple[T any] struct {
	least int // so many elements are written even if they are zero
	parts []element[T]
	zero  T
}

type element[T any] struct {
	same  func(a, b *T) bool
	write func(e *encoder, o *line, v *T)
	read  func(s *state, in *scanner, v *T)
	clear func(v *T)
}

func tupleOf[T any](least int, parts ...element[T]) *tuple[T] {
	return &tuple[T]{least: least, parts: parts}
}

// Each inlined call would compile the closures again: a quarter of the package's build time.
//
//go:noinline
func elementOf[T, V any](c codec[V], of func(*T) *V) element[T] {
	var zero V
	return element[T]{
		same:  func(a, b *T) bool { return c.same(*of(a), *of(b)) },
		write: func(e *encoder, o *line, v *T) { c.write(e, o, *of(v)) },
		read:  func(s *state, in *scanner, v *T) { *of(v) = c.read(s, in) },
		clear: func(v *T) { *of(v) = zero },
	}
}

// bitsOf records several flags as one number, the first in its lowest bit.
func bitsOf[T any](flags func(*T) []*bool) element[T] {
	get := func(v *T) (bits int64) {
		for n, flag := range flags(v) {
			bits |= bit(*flag) << n
		}
		return bits
	}
	set := func(v *T, bits int64) {
		for n, flag := range flags(v) {
			*flag = bits>>n&1 != 0
		}
	}
	return element[T]{
		same:  func(a, b *T) bool { return get(a) == get(b) },
		write: func(_ *encoder, o *line, v *T) { o.int(get(v)) },
		read:  func(_ *state, in *scanner, v *T) { set(v, in.int64()) },
		clear: func(v *T) { set(v, 0) },
	}
}

func (t *tuple[T]) same(a, b *T) bool {
	return !slices.ContainsFunc(t.parts, func(p element[T]) bool { return !p.same(a, b) })
}

func (t *tuple[T]) write(e *encoder, o *line, v *T) {
	o.open('[')
	t.writeRest(e, o, v)
}

// writeRest writes the elements into an array that has begun, and ends it.
func (t *tuple[T]) writeRest(e *encoder, o *line, v *T) {
	n := len(t.parts)
	for n > t.least && t.parts[n-1].same(v, &t.zero) {
		n--
	}
	for _, p := range t.parts[:n] {
		p.write(e, o, v)
	}
	o.close(']')
}

func (t *tuple[T]) read(s *state, in *scanner, v *T) {
	in.need('[')
	t.readRest(s, in, v, in.peek() != ']')
}

// readRest reads to the end of an array that has begun. more says whether an element follows.
func (t *tuple[T]) readRest(s *state, in *scanner, v *T, more bool) {
	for _, p := range t.parts {
		if !more {
			p.clear(v)
			continue
		}
		p.read(s, in, v)
		more = in.more()
	}
	for ; more; more = in.more() {
		in.skip()
	}
	in.need(']')
}

// list is [asList] without a copy of each element on the heap.
func (t *tuple[T]) list() codec[[]T] {
	return codec[[]T]{
		same: func(a, b []T) bool {
			same := len(a) == len(b)
			for i := 0; same && i < len(a); i++ {
				same = t.same(&a[i], &b[i])
			}
			return same
		},
		write: func(e *encoder, o *line, list []T) {
			o.open('[')
			for i := range list {
				t.write(e, o, &list[i])
			}
			o.close(']')
		},
		read: func(s *state, in *scanner) (list []T) {
			in.list(func(n int) {
				list = append(list, t.zero)
				t.read(s, in, &list[n])
			})
			return list
		},
	}
}

// optional writes an empty array for nil.
func (t *tuple[T]) optional() codec[*T] {
	return codec[*T]{
		same: func(a, b *T) bool {
			if a == nil || b == nil {
				return a == b
			}
			return a == b || t.same(a, b)
		},
		write: func(e *encoder, o *line, v *T) {
			o.open('[')
			if v == nil {
				o.close(']')
				return
			}
			t.writeRest(e, o, v)
		},
		read: func(s *state, in *scanner) (v *T) {
			in.need('[')
			if !in.eat(']') {
				v = new(T)
				t.readRest(s, in, v, true)
			}
			return v
		},
	}
}
