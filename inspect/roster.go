package inspect

import "slices"

// roster is the members, and which of them vote on a key.
type roster struct {
	layout  *Layout
	members []*member // one per server of the layout, in its order
	nobody  []*member // stands for the server of keys that none serves
}

// sorter makes the Sort of a [store.Find]: names of other shards are set apart, and ask makes
// questions of the rest.
func (r *roster) sorter(m *member, ask func(*member, []string) []asked) func([]string) ([]asked, []string) {
	l := r.layout
	return func(names []string) (about []asked, others []string) {
		if l.Sharded() {
			names = slices.DeleteFunc(names, func(name string) bool {
				o := l.Owner(name)
				foreign := o >= 0 && l.Servers[o] != m.server
				if foreign {
					others = append(others, name)
				}
				return foreign
			})
		}
		return ask(m, names), others
	}
}
