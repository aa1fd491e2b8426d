//go:build unix

package agecache

import (
	"cmp"
	"os"
	"path/filepath"
	"strconv"
	"testing"
)

func TestAWritableFolderIsKept(t *testing.T) {
	usual := filepath.Join(t.TempDir(), ".local", "state")
	if got := WritableDir(usual, t.TempDir()); got != usual {
		t.Errorf("got %s, want %s", got, usual)
	}
}

func TestOnlyAPrivateTemporaryFolderIsUsed(t *testing.T) {
	const unwritable = os.DevNull // also for root
	base := "dlock-state-" + strconv.Itoa(os.Geteuid())
	private := func(dir string) error { return os.Mkdir(dir, 0o700) }
	for name, c := range map[string]struct {
		prepare func(dir string) error
		isUsed  bool
	}{
		"missing": {func(string) error { return nil }, true},
		"private": {private, true},
		"shared":  {func(dir string) error { return cmp.Or(private(dir), os.Chmod(dir, 0o770)) }, false},
		"a link":  {func(dir string) error { return cmp.Or(private(dir+"2"), os.Symlink(dir+"2", dir)) }, false},
		"a file":  {func(dir string) error { return os.WriteFile(dir, nil, 0o700) }, false},
	} {
		first := t.TempDir()
		second := t.TempDir()
		if err := c.prepare(filepath.Join(first, base)); err != nil {
			t.Fatal(err)
		}
		want := filepath.Join(second, base)
		if c.isUsed {
			want = filepath.Join(first, base)
		}
		if got := WritableDir(unwritable, "", first, second); got != want {
			t.Errorf("%s: got %s, want %s", name, got, want)
		}
		if isPrivate(want, os.Geteuid()+1) {
			t.Errorf("%s: another user would use this folder", name)
		}
	}
	if got := WritableDir(unwritable, unwritable); got != unwritable {
		t.Errorf("without a temporary folder: got %s", got)
	}
}
