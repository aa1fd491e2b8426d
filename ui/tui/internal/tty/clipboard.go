package tty

import (
	"context"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"time"
	"unicode"
)

// copyTimeout ends a program that waits for a display that does not reply.
const copyTimeout = 3 * time.Second

// CopyByProgram puts text on the clipboard with a program of the system, and reports whether one has succeeded.
// Unlike OSC 52, that works in any terminal.
func CopyByProgram(ctx context.Context, text string) bool {
	ctx, cancel := context.WithTimeout(ctx, copyTimeout)
	defer cancel()
	return copyByProgram(ctx, runtime.GOOS, text)
}

func copyByProgram(ctx context.Context, system, text string) bool {
	for _, args := range clipboardPrograms(system, os.Getenv, text) {
		// The output is not read, since xclip and wl-copy leave a process behind that would keep the pipe open.
		cmd := exec.CommandContext(ctx, args[0], args[1:]...)
		cmd.Stdin = strings.NewReader(text)
		cmd.WaitDelay = time.Second
		if system == "darwin" {
			cmd.Env = append(os.Environ(), "LC_ALL=en_US.UTF-8") // pbcopy decodes its input by the locale
		}
		if cmd.Run() == nil {
			return true
		}
	}
	return false
}

// clipboardPrograms lists the commands to try. Over ssh there are none: they would reach the wrong machine's clipboard.
func clipboardPrograms(system string, getenv func(string) string, text string) (commands [][]string) {
	isSet := func(name string) bool { return getenv(name) != "" }
	if slices.ContainsFunc([]string{"SSH_CONNECTION", "SSH_CLIENT", "SSH_TTY"}, isSet) {
		return nil
	}
	if system == "darwin" {
		return [][]string{{"pbcopy"}}
	}

	// clip.exe decodes its input by the console's code page, which only ASCII survives.
	isASCII := !strings.ContainsFunc(text, func(r rune) bool { return r > unicode.MaxASCII })
	isWindows := system == "windows" || isSet("WSL_DISTRO_NAME")
	if isWindows && isASCII {
		commands = append(commands, []string{"clip.exe"})
	}
	if isSet("WAYLAND_DISPLAY") {
		commands = append(commands, []string{"wl-copy", "--type", "text/plain"})
	}
	if isSet("DISPLAY") {
		commands = append(commands, []string{"xclip", "-selection", "clipboard"}, []string{"xsel", "--clipboard", "--input"})
	}
	return commands
}
