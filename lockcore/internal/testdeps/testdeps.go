// Package testdeps tells Go's test cache what a test depends on. go test does not see what a child process reads.
package testdeps

import (
	"errors"
	"os"
	"os/exec"
	"strings"
	"testing"
)

// Sources is for a test that runs the go command on a package. It reads the folders of the package
// and of its imports, so that a change in them repeats the test.
func Sources(t testing.TB, pkg string) {
	t.Helper()
	const folderAndModule = "{{with .Module}}{{if .Main}}{{$.Dir}}\n{{.GoMod}}{{end}}{{end}}"
	paths, err := exec.CommandContext(t.Context(), "go", "list", "-deps", "-f", folderAndModule, pkg).Output()
	if errors.Is(err, exec.ErrNotFound) {
		t.Skip("needs the go command") // which a cross-compiled test lacks, as under Wine
	}
	if err != nil {
		t.Fatal(err)
	}
	for path := range strings.Lines(string(paths)) {
		file, err := os.Open(strings.TrimSpace(path)) // for a folder, go test records the state of each file in it
		if err != nil {
			t.Fatal(err)
		}
		_ = file.Close()
	}
}
