package labtest

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

// DependOnSources is for a test that runs the go command on packages. go test does not see what a child process
// reads, so this reads the folders of those packages and of their imports: a change in them then repeats the test.
func DependOnSources(t testing.TB, packages ...string) {
	t.Helper()
	args := append([]string{"list", "-deps", "-f", "{{with .Module}}{{if .Main}}{{$.Dir}}\n{{.GoMod}}{{end}}{{end}}"}, packages...)
	paths, err := exec.CommandContext(t.Context(), "go", args...).Output()
	must(t, err)
	for path := range strings.Lines(string(paths)) {
		file, err := os.Open(strings.TrimSpace(path)) // for a folder, go test records the state of each file in it
		must(t, err)
		must(t, file.Close())
	}
}
