// Command manual writes dlock's man pages and shell completions into a folder:
//
//	go run ./ui/cli/internal/manual FOLDER VERSION
//
// It is a program of its own so that dlock need not carry a Markdown parser.
package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"

	"dlock/ui/cli"
)

func main() {
	if len(os.Args) != 3 {
		fmt.Fprintln(os.Stderr, "usage: manual FOLDER VERSION")
		os.Exit(2)
	}
	if err := write(os.Args[1], os.Args[2]); err != nil {
		fmt.Fprintln(os.Stderr, "manual:", err)
		os.Exit(1)
	}
}

func write(dir, version string) error {
	scripts := map[string]string{"bash": "dlock.bash", "zsh": "_dlock", "fish": "dlock.fish", "powershell": "dlock.ps1"}
	for shell, name := range scripts {
		var script bytes.Buffer
		code := cli.Main(context.Background(), []string{"completion", shell}, nil, os.Stdin, &script, os.Stderr)
		if code != 0 {
			return fmt.Errorf("dlock completion %s exited with code %d", shell, code)
		}
		if err := writeFile(filepath.Join(dir, "completions", name), script.Bytes()); err != nil {
			return err
		}
	}
	return writePages(filepath.Join(dir, "man", "man1"), version)
}

func writeFile(name string, content []byte) error {
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		return err
	}
	return os.WriteFile(name, content, 0o644)
}
