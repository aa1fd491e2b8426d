package cmdutil

import (
	"errors"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"dlock/inspect/record"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/internal/settings"
)

// The recording of several deployments is a folder with an ordinary recording of each.

const recordingSuffix = ".rec"

// recordingIn returns the file with this deployment's part of a recording.
func (f *Factory) recordingIn(name string) string {
	if f.Deployment == "" {
		return name
	}
	return filepath.Join(name, url.QueryEscape(f.Deployment)+recordingSuffix)
}

// orPacked is the name of a file, or the name that gzip has given to the file.
func orPacked(name string) string {
	if plain, _ := os.Stat(name); plain == nil {
		if packed, _ := os.Stat(name + ".gz"); packed != nil {
			return name + ".gz"
		}
	}
	return name
}

// MakeRecordFolder makes the folder that several deployments are recorded in.
func (f *Factory) MakeRecordFolder(o RecordOptions) error {
	if f.Fleet == nil || o.File == "" {
		return nil
	}
	if err := os.Mkdir(o.File, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return exit.Usagef("--record: cannot create the directory: %s", settings.OSReason(err))
	}
	if info, err := os.Stat(o.File); err != nil || !info.IsDir() {
		return exit.Usagef("--record: recording several deployments requires a directory, but a file with that name exists; choose another name")
	}
	return nil
}

// SplitRecording makes a Factory for each deployment of a recording or a saved document that
// has several. A file that cannot be opened is left to [Factory.OpenRecording], which says
// why.
func (f *Factory) SplitRecording(name string) error {
	f.warnIgnoredByRecording()
	var names []string
	switch info, _ := os.Stat(name); {
	case info == nil && isWebAddress(name):
		// The URL is not repeated: it may hold a password.
		return exit.Usagef("--from and replay take a file, not a URL; " +
			"save the exporter's page with curl -fsS -o locks.json http://HOST:PORT/locks, then use locks.json")
	case info == nil:
	case info.IsDir():
		files, _ := os.ReadDir(name)
		for _, file := range files {
			escaped, ours := strings.CutSuffix(strings.TrimSuffix(file.Name(), ".gz"), recordingSuffix)
			deployment, _ := url.QueryUnescape(escaped)
			isRecording := ours && deployment != "" && url.QueryEscape(deployment) == escaped
			switch about, _ := file.Info(); {
			case !isRecording || slices.Contains(names, deployment):
			case about != nil && about.Size() == 0:
				f.Warnf("%s: nothing was recorded", deployment)
			default:
				names = append(names, deployment)
			}
		}
		f.split(names)
	case info.Mode().IsRegular() && record.IsOther(name):
		return openError(name, f.openSaved(name))
	}
	return nil
}

func isWebAddress(name string) bool {
	scheme, _, found := strings.Cut(strings.ToLower(name), "://")
	return found && (scheme == "http" || scheme == "https")
}
