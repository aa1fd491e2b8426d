//go:build unix

package agecache

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"
)

// WritableDir returns the folder for [Open]: usual if ages can be saved there, and otherwise a private folder in
// the first of the temporary folders that allows one. If none does, it returns usual, which may be "" for none.
func WritableDir(usual string, temporary ...string) string {
	if usual != "" && canWrite(filepath.Join(usual, "dlock")) {
		return usual
	}
	user := os.Geteuid()
	for _, parent := range temporary {
		if !filepath.IsAbs(parent) {
			continue
		}
		dir := filepath.Join(parent, "dlock-state-"+strconv.Itoa(user))
		_ = os.Mkdir(dir, 0o700) // an earlier run may have made it
		if isPrivate(dir, user) && canWrite(dir) {
			return dir
		}
	}
	return usual
}

// canWrite reports whether files can be created in a folder, which may have to be created first.
func canWrite(dir string) bool {
	err := unix.Access(dir, unix.W_OK|unix.X_OK)
	parent := filepath.Dir(dir)
	if errors.Is(err, os.ErrNotExist) && parent != dir {
		return canWrite(parent)
	}
	return err == nil
}

// isPrivate reports whether dir is a folder, not a link, that only this user can use.
// Any user can take its name first, and a forged age could get a live lock released.
func isPrivate(dir string, user int) bool {
	info, err := os.Lstat(dir)
	if err != nil || !info.IsDir() || info.Mode().Perm() != 0o700 {
		return false
	}
	stat, ok := info.Sys().(*syscall.Stat_t)
	return ok && int(stat.Uid) == user
}
