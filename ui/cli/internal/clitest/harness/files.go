package harness

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// WriteFile writes a temporary file, and returns its path.
func WriteFile(t *testing.T, content string) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

// WriteConfig writes a config file that only its owner can read.
func WriteConfig(t *testing.T, content string) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "config.toml")
	if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

// RepositoryFile returns the path from a test's package to a file of the repository.
func RepositoryFile(name string) string {
	folder, _ := os.Getwd()
	if strings.HasSuffix(folder, filepath.Join("ui", "cli")) {
		return "../../" + name
	}
	return "../../../../" + name // from ui/cli/internal/e2e
}

// StoredFolder has a folder for each version of a format, with files that a released dlock wrote.
// They are never rewritten.
var StoredFolder = RepositoryFile("ui/cli/testdata/stored") + "/"
