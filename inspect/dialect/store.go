package dialect

// Store is a kind of server that keeps locks. The numbers stand in recordings.
type Store uint8

// The stores. All but Redis decode their locks themselves, and have no votes that dlock counts.
const (
	Redis Store = iota
	Postgres
	Etcd
	ZooKeeper
)

// The kinds of lock that only a database has. The lock of a Row shows only while somebody
// waits for it, so its coming and going tell nothing of the hold.
const (
	Advisory = "advisory"
	Row      = "row"
)

var stores = [...]struct{ word, name string }{
	Redis:     {"redis", "Redis"},
	Postgres:  {"postgres", "PostgreSQL"},
	Etcd:      {"etcd", "etcd"},
	ZooKeeper: {"zookeeper", "ZooKeeper"},
}

// String is the store's word in JSON.
func (s Store) String() string {
	if int(s) >= len(stores) {
		return Unknown
	}
	return stores[s].word
}

// Name is what the store is called in a sentence.
func (s Store) Name() string {
	if int(s) >= len(stores) {
		return "the store"
	}
	return stores[s].name
}

// StoreOf reads the word of [Store.String]. Files without that word are of Redis.
func StoreOf(word string) Store {
	for s := range stores {
		if word == "" || stores[s].word == word {
			return Store(s)
		}
	}
	return Store(len(stores))
}
