package store

import (
	"context"
	"database/sql"
	"fmt"
	"net/url"
	"path/filepath"
	"strings"

	_ "modernc.org/sqlite" // the driver

	"dlock/demo/lab"
	"dlock/lockcore/fence"
	"dlock/lockcore/oneline"
)

func openSQLite(ctx context.Context, _ string) (*Store, error) {
	dir, remove, err := lab.TempDir()
	if err != nil {
		return nil, fmt.Errorf("cannot create a directory for the demo's database: %w", err)
	}
	fail := func(err error) (*Store, error) {
		return nil, oneline.Join(fmt.Errorf("cannot open the demo's SQLite database: %w", err), remove())
	}
	guard, err := fence.New(fence.SQLite, "fence")
	if err != nil {
		return fail(err)
	}
	// Nothing here outlives the program, so nothing is synced to the disk.
	path := url.URL{Scheme: "file", Path: urlPath(filepath.Join(dir, "demo.db")),
		RawQuery: "_txlock=immediate&_pragma=journal_mode(WAL)&_pragma=synchronous(OFF)&_pragma=busy_timeout(30000)"}
	s := &Store{guard: guard, turn: make(chan struct{}, 1)}
	s.connect = func() (*sql.DB, error) { return sql.Open("sqlite", path.String()) }
	for _, pool := range []**sql.DB{&s.db, &s.patient} {
		db, err := s.connect()
		if err != nil {
			return fail(err)
		}
		// One connection, because SQLite lets one write at a time and makes
		// the others sleep; a pool of one wakes them in their turn.
		db.SetMaxOpenConns(1)
		*pool = db
	}
	var version string
	if err := s.db.QueryRowContext(ctx, "SELECT sqlite_version()").Scan(&version); err != nil {
		s.db.Close()
		s.patient.Close()
		return fail(err)
	}
	s.name = "SQLite " + version
	s.drop = func() error {
		// Both pools have the file open, and some systems do not remove
		// open files.
		return oneline.Join(s.db.Close(), s.patient.Close(), remove())
	}
	return s, nil
}

// urlPath is a file's name as the path of a URL. Without a slash before it, a drive letter would become the host.
func urlPath(file string) string {
	if strings.HasSuffix(filepath.VolumeName(file), ":") {
		file = "/" + file
	}
	return filepath.ToSlash(file)
}
