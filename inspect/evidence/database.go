package evidence

// Database is a numbered Redis database that has keys.
type Database struct {
	Number int
	Keys   int64
	// Locks estimates its locks from the key names alone. It is a lower bound until
	// Scanned is set, and 0 where the database is not scanned.
	Locks   int
	Scanned bool
	// Found lists the keys of a Get that are in this database and not in the inspected one.
	Found []string
}

// SlotRange is consecutive hash slots of a cluster, including both ends.
type SlotRange struct{ From, To int }
