package lab

import (
	"errors"
	"os/exec"
	"path/filepath"
	"slices"
)

// Postgres is a lab of one PostgreSQL server. [Lab.URL] has its user and password.
const Postgres Kind = "postgres"

// postgresPrograms finds initdb and postgres, which most packages keep outside the PATH.
func postgresPrograms() ([]string, error) {
	places := []string{"initdb"}
	patterns := []string{
		"/usr/lib/postgresql/*", "/usr/pgsql-*", "/opt/homebrew/opt/postgresql*", "/usr/local/opt/postgresql*",
	}
	for _, pattern := range patterns {
		found, _ := filepath.Glob(pattern + "/bin/initdb")
		slices.Reverse(found)
		places = append(places, found...)
	}

	for _, place := range places {
		if initdb, err := exec.LookPath(place); err == nil {
			if server, err := exec.LookPath(filepath.Join(filepath.Dir(initdb), "postgres")); err == nil {
				return []string{initdb, server}, nil
			}
		}
	}
	return nil, errors.New("PostgreSQL is not installed; apt install postgresql, or brew install postgresql")
}
