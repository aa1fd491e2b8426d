package dialect

// errorception is the npm package redis-lock by errorception: the value is
// when the lock lapses by the clock of its holder, in milliseconds. The key goes
// at the same moment. Others write the time at which they took the lock.
type errorception struct{ uniqueText }

func (errorception) Name() string { return "errorception" }

func (errorception) Patterns() []string { return []string{"lock.*"} }

func (errorception) Recognise(e Entry) (Decoded, bool) {
	_, ok := millis(e.text())
	if _, named := under(e.Key, "lock."); !ok || !named || len(e.Value) != 13 {
		return Decoded{}, false
	}
	d := mutex(e, Possible, Holder{})
	d.Habits = Habits{Careless: true}
	return d, true
}
