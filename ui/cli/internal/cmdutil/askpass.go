package cmdutil

import (
	"context"
	"errors"
	"io"
	"os"
	"runtime"

	"golang.org/x/term"

	"dlock/ui/cli/internal/exit"
	"dlock/ui/internal/text"
)

func (f *Factory) askPassword(ctx context.Context) error {
	if !f.Settings.Askpass {
		return nil
	}
	store := f.Settings.Store().Name()
	whose := store + " password: "
	if f.Settings.User != "" {
		whose = store + " password for " + string(text.Clean(f.Settings.User)) + ": "
	}
	password, err := f.ReadSecret(ctx, string(text.Escaped(f.WithDeployment("")))+whose)
	switch {
	case errors.Is(err, context.Canceled):
		return exit.Silent(exit.Interrupted)
	case err != nil:
		return exit.Usagef("--askpass cannot prompt: %s; use DLOCK_PASSWORD or DLOCK_PASSWORD_FILE", err)
	case password == "":
		return exit.Usagef("no password entered")
	}
	f.Settings.Password = password
	return nil
}

// readTerminal asks on the process's terminal, which need be neither standard
// input nor output, and shows nothing of the answer, also if it is typed ahead
// of the question. The terminal is as it was before when readTerminal returns.
func readTerminal(ctx context.Context, prompt string) (string, error) {
	in := "/dev/tty"
	out := "/dev/tty"
	if runtime.GOOS == "windows" {
		in = "CONIN$"
		out = "CONOUT$"
	}

	keys, err := os.OpenFile(in, os.O_RDWR, 0)
	if err != nil {
		return "", errNoTerminal
	}
	defer keys.Close()
	screen, err := os.OpenFile(out, os.O_RDWR, 0)
	if err != nil {
		return "", errNoTerminal
	}
	defer screen.Close()

	fd := int(keys.Fd())
	before, err := term.MakeRaw(fd)
	if err != nil {
		return "", errNoTerminal
	}
	defer func() { _ = term.Restore(fd, before) }()

	line, err := Await(ctx, func() (string, error) {
		return term.NewTerminal(struct {
			io.Reader
			io.Writer
		}{keys, screen}, "").ReadPassword(prompt)
	})
	if errors.Is(err, io.EOF) {
		err = context.Canceled // Control and C or D, which are no signals here
	}
	if errors.Is(err, context.Canceled) {
		_, _ = screen.WriteString("\r\n")
	}
	return line, err
}

var errNoTerminal = errors.New("no terminal available")
