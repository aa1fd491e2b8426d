package cmdutil

import (
	"cmp"
	"os"
	"path/filepath"
	"time"
)

// SavedEntryDays is how long the copy of a removed entry is kept. It covers a weekend, and the copy may be a secret.
const SavedEntryDays = 3

const savedEntrySuffix = ".redis"

func (f *Factory) savedEntryDir() string {
	return filepath.Join(f.Settings.StateDir, "dlock", "removed")
}

// saveEntry writes the command that restores an entry to a new file that only the user can read, and returns its name.
func (f *Factory) saveEntry(command string) (string, error) {
	if f.Settings.StateDir == "" {
		return "", errNoStateDir
	}
	if err := os.MkdirAll(f.savedEntryDir(), 0o700); err != nil {
		return "", err
	}
	file, err := os.CreateTemp(f.savedEntryDir(), f.Now().Format("2006-01-02-150405")+"-*"+savedEntrySuffix)
	if err != nil {
		return "", err
	}
	_, err = file.WriteString(command + "\n")
	if err = cmp.Or(err, file.Sync(), file.Close()); err != nil {
		_ = os.Remove(file.Name()) // a part of the command would restore a part of the value
		return "", err
	}
	return file.Name(), nil
}

// pruneSavedEntries runs with every command, since the next release may be months away.
func (f *Factory) pruneSavedEntries() {
	if f.Settings.StateDir == "" {
		return
	}
	files, _ := os.ReadDir(f.savedEntryDir()) // what cannot be listed or deleted is left to the next run
	for _, file := range files {
		info, err := file.Info()
		isDue := err == nil && time.Since(info.ModTime()) > SavedEntryDays*24*time.Hour
		if isDue && filepath.Ext(file.Name()) == savedEntrySuffix {
			_ = os.Remove(filepath.Join(f.savedEntryDir(), file.Name()))
		}
	}
}
