// Package stores has one row for each kind of server that keeps locks: how it is addressed and opened, and what
// the commands and the live view do differently for it. Other code under ui reads a row instead of comparing
// with a named store, except for Redis, the only store with votes and the only one in which dlock takes locks.
package stores

import (
	"slices"
	"strings"

	"dlock/inspect/access"
	"dlock/inspect/dialect"
	"dlock/inspect/etcd"
	"dlock/inspect/lockrows"
	"dlock/inspect/mysql"
	"dlock/inspect/postgres"
	"dlock/inspect/zookeeper"
	"dlock/ui/internal/text"
)

// Store describes one kind of server.
type Store struct {
	Kind dialect.Store
	// URL and Summary are the store's line in dlock help connecting.
	URL, Summary string

	// The remaining fields are unset for Redis, which lockcore/node parses and opens.

	Schemes []string // of its URLs
	Open    access.Opener
	// LockTool is what takes a lock there, for the error of the commands that cannot.
	LockTool string
	// Scope says what counts as a lock, for a screen that has none to show.
	Scope text.Safe
	// Unread names the common locks there that dlock does not list, if any.
	Unread text.Safe
	// SQL is set if dlock why reads lock rows there. The server that Open returns is then a [lockrows.Server].
	SQL lockrows.Syntax

	// EndsWithConnection is set if a lock lasts as long as its holder's connection, so that
	// there are no renewals to show.
	EndsWithConnection bool
	// NoFence is set if locks have no fencing token.
	NoFence bool
	// NoRelease is set if no lock can be released safely.
	NoRelease bool
	// ManualRelease is set if a lock's refusal says what to check and how to free it in the store's own client.
	ManualRelease bool
	// TransientHoldIDs is set if a hold can be identified only while a client waits for it,
	// so that the age cache needs every snapshot and not only the last.
	TransientHoldIDs bool
}

// All lists the stores in the order of the help.
var All = []Store{
	{
		Kind:    dialect.Redis,
		URL:     "redis://HOST:6379",
		Summary: "Redis; needed for run, acquire, extend and unlock",
	},
	{
		Kind:               dialect.Postgres,
		URL:                "postgres://USER@HOST/DB",
		Summary:            "advisory locks; contended table and row locks",
		Schemes:            []string{"postgres", "postgresql"},
		Open:               postgres.Open,
		LockTool:           "psql and SELECT pg_advisory_lock(KEY)",
		Scope:              "dlock lists the advisory locks of all databases of this server, and the tables, rows and transactions that a client waits for.",
		Unread:             "locks that are rows of a table, such as Liquibase's or ShedLock's, which only dlock why reads",
		SQL:                lockrows.PostgreSQL,
		EndsWithConnection: true,
		NoFence:            true,
		TransientHoldIDs:   true,
	},
	{
		Kind:     dialect.MySQL,
		URL:      "mysql://USER@HOST/DB",
		Summary:  "also MariaDB; GET_LOCK, contended rows and tables",
		Schemes:  []string{"mysql", "mysql2", "mariadb", "jdbc:mysql", "jdbc:mariadb"},
		Open:     mysql.Open,
		LockTool: "mysql and SELECT GET_LOCK(NAME, SECONDS)",
		Scope: "dlock lists the rows and tables that a client waits for, and the locks of GET_LOCK. " +
			"Without performance_schema, it sees those only by name or while a client waits.",
		Unread:             "locks that are rows of a table, such as Liquibase's or ShedLock's, which only dlock why reads",
		SQL:                lockrows.MySQL,
		EndsWithConnection: true,
		NoFence:            true,
		NoRelease:          true,
		ManualRelease:      true,
	},
	{
		Kind:     dialect.Etcd,
		URL:      "etcd://HOST:2379",
		Summary:  "mutexes and elections; etcds:// for TLS",
		Schemes:  []string{"etcd", "etcds"},
		Open:     etcd.Open,
		LockTool: "etcdctl lock NAME COMMAND",
		Scope:    "dlock lists the locks of etcdctl lock, and mutexes and elections of etcd's clients.",
	},
	{
		Kind:               dialect.ZooKeeper,
		URL:                "zk://HOST:2181/PATH",
		Summary:            "Curator and kazoo locks; read-only",
		Schemes:            []string{"zk", "zks", "zookeeper"},
		Open:               zookeeper.Open,
		LockTool:           "a lock recipe of Curator or kazoo",
		Scope:              "dlock lists the locks of recipes such as Curator's and kazoo's, below the URL's path.",
		EndsWithConnection: true,
		NoRelease:          true,
	},
}

// Of returns the row of a store. A recording of a later dlock may name a store that this one
// does not know; its row has only Kind set.
func Of(kind dialect.Store) Store {
	for _, s := range All {
		if s.Kind == kind {
			return s
		}
	}
	return Store{Kind: kind}
}

// ForScheme returns the store that a URL's scheme names. A scheme that no row lists is left
// to Redis, whose parser accepts it or reports the error.
func ForScheme(scheme string) dialect.Store {
	withoutDriver, _, _ := strings.Cut(scheme, "+") // SQLAlchemy writes STORE+DRIVER
	for _, s := range All {
		if slices.Contains(s.Schemes, scheme) || s.SQL != 0 && slices.Contains(s.Schemes, withoutDriver) {
			return s.Kind
		}
	}
	return dialect.Redis
}
