package store

// Pooled returns the same database behind a new pool of at most size connections, such as an
// application has. A caller of [Store.Exclusive] waits in the database, and so keeps a connection
// while it waits. inUse counts the busy connections. Close closes only the pool.
func (s *Store) Pooled(size int) (pooled *Store, inUse func() int, err error) {
	db, err := s.connect()
	if err != nil {
		return nil, nil, err
	}
	db.SetMaxOpenConns(size)
	db.SetMaxIdleConns(size)
	p := *s
	p.db = db
	p.patient = db
	p.turn = nil
	p.drop = db.Close
	return &p, func() int { return db.Stats().InUse }, nil
}
