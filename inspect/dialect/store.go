package dialect

// Store is a kind of server that keeps locks. Recordings store these numbers.
type Store uint8

// The stores. All but Redis decode their locks themselves, and have no votes that dlock counts.
const (
	Redis Store = iota
	Postgres
	Etcd
	ZooKeeper
	MySQL // and MariaDB
)

// The kinds of lock that only a database has. An Object is any other thing that a
// statement can wait for, such as a schema or the end of an older transaction.
const (
	Advisory = "advisory"
	Row      = "row"
	Table    = "table"
	Object   = "object"
)

// ListedWhileAwaited reports whether a lock of this kind shows only while a client waits for it, so
// that its appearance and disappearance say nothing about the hold.
func ListedWhileAwaited(kind string) bool { return kind == Row || kind == Table || kind == Object }

var stores = [...]struct{ word, name string }{
	Redis:     {"redis", "Redis"},
	Postgres:  {"postgres", "PostgreSQL"},
	Etcd:      {"etcd", "etcd"},
	ZooKeeper: {"zookeeper", "ZooKeeper"},
	MySQL:     {"mysql", "MySQL"},
}

// String is the store's name in JSON.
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

// StoreOf parses the result of [Store.String]. "" is Redis, for files that name no store.
func StoreOf(word string) Store {
	for s := range stores {
		if word == "" || stores[s].word == word {
			return Store(s)
		}
	}
	return Store(len(stores))
}
