package settings

import (
	"runtime"
	"slices"
	"testing"
)

func TestOnlyWindowsIgnoresTheCaseOfVariables(t *testing.T) {
	e := NewEnvironment([]string{"dlock_nodes=a", "MY_PASSWORD=b", "dlock_token=old", "AppData=c"})
	e["DLOCK_TOKEN"] = "new"
	values := []string{e["DLOCK_NODES"], e.First("my_password"), e.configDir()}

	wantValues := []string{"", "", ""}
	wantEntries := []string{"AppData=c", "DLOCK_TOKEN=new", "MY_PASSWORD=b", "dlock_nodes=a", "dlock_token=old"}
	if runtime.GOOS == "windows" {
		wantValues = []string{"a", "b", "c"}
		wantEntries = []string{"AppData=c", "MY_PASSWORD=b", "dlock_nodes=a", "dlock_token=new"}
	}
	if !slices.Equal(values, wantValues) {
		t.Errorf("dlock reads %q, want %q", values, wantValues)
	}
	if !slices.Equal(e.Entries(), wantEntries) {
		t.Errorf("a command gets %q, want %q", e.Entries(), wantEntries)
	}
}
