package lockcore

// countLease tells the nodes of a valid lease, for which they do not wait long on a TLS handshake that gets no reply.
func (k *Lock) countLease() {
	for i := range k.locker.voters {
		k.locker.voters[i].RecordTTL(k.cfg.ttl)
	}
	k.locker.addLeases(1)
	k.counted.Store(true)
	if k.Err() != nil { // a late reply may have ended it already
		k.uncountLease()
	}
}

// uncountLease may be called any number of times.
func (k *Lock) uncountLease() {
	if k.counted.Swap(false) {
		k.locker.addLeases(-1)
	}
}

func (l *Locker) addLeases(count int64) {
	for i := range l.voters {
		l.voters[i].AddLeases(count)
	}
}
