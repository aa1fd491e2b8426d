package inspect

// sample returns what a voter told last, if it ever told anything.
func (k *knownKey) sample(voter int) (one sample, ok bool) {
	if voter < 0 || voter >= len(k.samples) {
		return sample{}, false
	}
	one = k.samples[voter]
	return one, one.asked != nil
}

// twin is what some voter has read of the key, nil if none has.
func (k *knownKey) twin() *reading {
	for _, one := range k.samples {
		if one.got.usable() {
			return one.got
		}
	}
	return nil
}

// there reports whether some voter has the key, or has not told.
func (k *knownKey) there() bool {
	if k == nil {
		return false
	}
	for _, one := range k.samples {
		if one.asked != nil && one.presence != absent {
			return true
		}
	}
	return false
}

// enter makes a key known.
func (t *table) enter(key string) *knownKey {
	k, ok := t.known[key]
	if !ok {
		k = t.room.known.one()
		k.key = key
		t.known[key] = k
	}
	return k
}

// admit makes a key known unless there are too many, and returns nil then.
func (t *table) admit(key string) *knownKey {
	if k, ok := t.known[key]; ok {
		return k
	}
	if len(t.known) >= t.most {
		t.overrun = true
		return nil
	}
	return t.enter(key)
}

// drop forgets a key, and with a lock its other keys. A job may still be asking
// about it.
func (t *table) drop(key string) {
	for _, part := range t.folds.parts[key] {
		delete(t.folds.partOf, part)
		t.drop(part)
	}
	delete(t.folds.parts, key)
	delete(t.folds.orphans, key)
	if k, ok := t.known[key]; ok {
		t.census.remove(k)
		k.dropped = true
		delete(t.known, key)
	}
}

// place is a member's number among those that are asked about a key, -1 if it is
// none of them.
func (r *roster) place(m *member, key string) int {
	if !r.layout.Sharded() {
		return m.at
	}
	if o := r.layout.Owner(key); o >= 0 && r.members[o] == m {
		return 0
	}
	return -1
}

// take records what a voter told of a key.
func (t *table) take(k *knownKey, voter int, one sample) {
	if voter >= len(k.samples) {
		_, voters := t.voters(k.key)
		all := t.room.samples.take(max(voter+1, len(voters)))
		copy(all, k.samples)
		k.samples = all
	}
	k.samples[voter] = one
}

// recall turns names that a member's scan has found into questions. Those that the
// member is known to have are left out: their turn comes without the scan.
func (t *table) recall(m *member, names []string) []asked {
	t.mu.Lock()
	defer t.mu.Unlock()
	var out []asked // few as a rule
	for _, name := range names {
		a := asked{key: name, asks: true}
		if k := t.known[name]; k != nil {
			if a.before, a.known = k.sample(t.place(m, name)); a.known && a.before.presence != absent {
				continue
			}
			a.key, a.from, a.twin = k.key, k, k.twin()
		}
		out = append(out, a)
	}
	return out
}
