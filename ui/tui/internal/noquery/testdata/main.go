// This program tells what is left of the terminal's settings when main begins.
package main

import (
	"fmt"
	"os"

	_ "github.com/charmbracelet/bubbletea"
	"github.com/charmbracelet/lipgloss"
	"github.com/muesli/termenv"

	_ "dlock/ui/tui/internal/noquery"
)

func main() {
	term, set := os.LookupEnv("TERM")
	fmt.Printf("%q %v %s %s dark=%v\n", term, set,
		termenv.DefaultOutput().Name(), lipgloss.ColorProfile().Name(), lipgloss.HasDarkBackground())
}
