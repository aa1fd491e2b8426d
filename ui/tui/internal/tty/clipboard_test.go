package tty

import (
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
)

func TestClipboardPrograms(t *testing.T) {
	for _, c := range []struct{ system, variables, text, want string }{
		{"darwin", "", "ä", "pbcopy"},
		{"darwin", "SSH_CONNECTION", "a", ""},
		{"linux", "", "a", ""},
		{"linux", "DISPLAY", "a", "xclip xsel"},
		{"linux", "DISPLAY SSH_TTY", "a", ""},
		{"linux", "DISPLAY WAYLAND_DISPLAY", "a", "wl-copy xclip xsel"},
		{"linux", "WSL_DISTRO_NAME WAYLAND_DISPLAY", "a", "clip.exe wl-copy"},
		{"windows", "", "a", "clip.exe"},
		{"windows", "", "ä", ""},
	} {
		getenv := func(name string) string {
			if slices.Contains(strings.Fields(c.variables), name) {
				return "set"
			}
			return ""
		}
		var names []string
		for _, command := range clipboardPrograms(c.system, getenv, c.text) {
			names = append(names, command[0])
		}
		if got := strings.Join(names, " "); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestCopyTriesProgramsUntilOneSucceeds(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("the programs are shell scripts")
	}
	dir := t.TempDir()
	clipboard := filepath.Join(dir, "clipboard")
	for _, name := range []string{"SSH_CONNECTION", "SSH_CLIENT", "SSH_TTY", "WSL_DISTRO_NAME", "WAYLAND_DISPLAY"} {
		t.Setenv(name, "")
	}
	t.Setenv("DISPLAY", "unused")
	t.Setenv("PATH", dir)
	t.Setenv("CLIPBOARD", clipboard)
	install := func(name, script string) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\n"+script+"\n"), 0o700); err != nil {
			t.Fatal(err)
		}
	}

	const text = "lock:注文\n"
	install("xclip", "exit 1")
	if copyByProgram(t.Context(), "linux", text) {
		t.Error("a failure counts as a copy")
	}
	install("xsel", `read -r line; echo "$line" >"$CLIPBOARD"`)
	copied := copyByProgram(t.Context(), "linux", text)
	got, err := os.ReadFile(clipboard)
	if !copied || string(got) != text {
		t.Errorf("copied: %t, %q, %v", copied, got, err)
	}
}
