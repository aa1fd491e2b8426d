package tui

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/charmbracelet/x/ansi"

	"dlock/inspect"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
)

// WriteJSON writes what a snapshot shows as one JSON document, in the form of
// dlock ls -o json.
type WriteJSON func(w io.Writer, s inspect.Snapshot) error

// file is a file that is to be written.
type file struct {
	name  string
	write func(io.Writer) error
}

// saveName is the name, without its ending, of a saved view: it tells what and
// when, and no key is in it.
func (a *App) saveName() string {
	return "dlock-" + a.view.name() + "-" + a.shownTime().Format("20060102-150405")
}

// saveAs writes the view to a file: as JSON where the name ends so, else as
// plain text. Without a name it writes both.
func (a *App) saveAs(arg string) cmd {
	if !a.loaded {
		return a.complain("nothing to save yet")
	}
	plainText := file{arg, a.asText()}
	asJSON := file{arg, a.asJSON()}
	switch {
	case arg == "" && a.conf.JSON == nil:
		plainText.name = a.saveName() + ".txt"
		return a.backend.save([]file{plainText})
	case arg == "":
		plainText.name, asJSON.name = a.saveName()+".txt", a.saveName()+".json"
		return a.backend.save([]file{plainText, asJSON})
	case strings.HasSuffix(arg, ".json") && a.conf.JSON == nil:
		return a.complain("this view cannot be saved as JSON")
	case strings.HasSuffix(arg, ".json"):
		return a.backend.save([]file{asJSON})
	default:
		return a.backend.save([]file{plainText})
	}
}

// asJSON writes the locks that are listed: in the detail the one lock, in the
// list those that pass the filter, elsewhere all.
func (a *App) asJSON() func(io.Writer) error {
	if a.fleet.joint() && a.fleet.apps[0].conf.JSONOfAll != nil {
		all, write := fn.Map(a.fleet.apps, (*App).listed), a.fleet.apps[0].conf.JSONOfAll
		return func(w io.Writer) error { return write(w, all) }
	}
	s, write := a.listed(), a.conf.JSON
	return func(w io.Writer) error { return write(w, s) }
}

func (a *App) listed() inspect.Snapshot {
	s := a.shown
	switch a.view {
	case viewDetail:
		l := a.detail.Lock()
		s.Locks = []*inspect.Lock{&l}
	case viewLocks:
		s.Locks = fn.Map(a.locks.Matching, func(i int) *inspect.Lock { return a.shown.Locks[i] })
	}
	return s
}

// A view that is saved as text has at most so many rows, and is wide enough for whole keys.
const maxSavedRows, savedWidth = 10_000, 120

// asText writes the view without colours and without an end at the bottom of
// the screen: every row of a list is there.
func (a *App) asText() func(io.Writer) error {
	page := *a
	page.viewSet = a.cloneViews()
	page.styles, page.help, page.menu, page.input, page.line, page.notice = &screen.Styles{Kit: draw.Kit{Fitter: a.styles.Fitter, Glyph: a.styles.Glyph}}, nil, nil, nil, nil, notice{}
	rows := 0
	for _, o := range a.onView() {
		rows += o.pane().Length()
	}
	if a.fleet != nil {
		page.fleet = a.fleet.copyFor(&page)
		rows += len(a.fleet.apps) // the header grows with the page
	}
	page.w, page.h = max(a.w, savedWidth), max(a.h, screen.FullHeight)+min(rows, maxSavedRows)
	page.marks.Clear()
	return func(w io.Writer) error {
		page.resize()
		lines := page.lines()
		lines = lines[:max(0, len(lines)-2)] // the message and the keys
		var b bytes.Buffer
		for _, l := range lines {
			b.WriteString(strings.TrimRight(ansi.Strip(page.styles.Screen([]string{l})), " ") + "\n")
		}
		_, err := w.Write(b.Bytes())
		return err
	}
}

// writeFiles writes files that must not be there yet, for the owner's eyes
// alone. It returns the names of those that were written.
func writeFiles(files []file) (names []string, err error) {
	for _, f := range files {
		if err := writeFile(f); err != nil {
			return names, err
		}
		path := f.name
		if full, err := filepath.Abs(f.name); err == nil {
			path = full
		}
		names = append(names, path)
	}
	return names, nil
}

// listedPaths is paths that differ only in their extension, for the message line. That line is
// cut at its end, so the directory comes last.
func listedPaths(paths []string) text.Safe {
	names := append([]string{filepath.Base(paths[0])}, fn.Map(paths[1:], filepath.Ext)...)
	return words.Join(" and ", screen.CleanAll(names)...) + " in " + text.Clean(filepath.Dir(paths[0]))
}

// whyNotSaved puts the reason before the path, which may not fit the message line.
func whyNotSaved(err error) error {
	switch at, ok := errors.AsType[*fs.PathError](err); {
	case !ok:
		return err
	case errors.Is(err, fs.ErrExist):
		return errors.New(string(text.Clean(filepath.Base(at.Path))) + " already exists; choose another name")
	default:
		return fmt.Errorf("%w: %s", at.Err, at.Path)
	}
}

func writeFile(f file) (err error) {
	out, err := os.OpenFile(f.name, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer func() {
		if closed := out.Close(); err == nil {
			err = closed
		}
		if err != nil {
			os.Remove(f.name) // half a file is worse than none
		}
	}()
	return f.write(out)
}
