package dialect

// dogpile is dogpile.cache with distributed_lock: a lock of redis-py, held while a cached
// value is made. The key is that of the value with "_lock" before it.
type dogpile struct{ uniqueText }

func (dogpile) Name() string { return "dogpile" }

func (dogpile) Patterns() []string { return []string{"_lock*"} }

func (dogpile) Recognise(e Entry) (Decoded, bool) {
	if _, ok := under(e.Key, "_lock"); !ok {
		return Decoded{}, false
	}
	h, ok := redisPyHolder(e.text())
	if !ok {
		return Decoded{}, false
	}
	d := mutex(e, Likely, h)
	d.Habits = Habits{
		Endless:     true,
		Consequence: "a holder still running gets LockNotOwnedError after creating its value",
	}
	return d, true
}
