package settings

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/pflag"
)

// Ignoring the file could send a lock to another server than that of its default profile.
func TestAnUnreadableConfigFileIsAnErrorWithAdvice(t *testing.T) {
	dir := t.TempDir()
	// Not even root can read a folder as a file.
	if err := os.MkdirAll(filepath.Join(dir, "dlock", "config.toml"), 0o700); err != nil {
		t.Fatal(err)
	}
	env := []string{"XDG_CONFIG_HOME=" + dir}
	var s Settings
	s.Register(pflag.NewFlagSet("", pflag.ContinueOnError), NewEnvironment(env), []string{"default"})

	const advice = "DLOCK_CONFIG=none"
	if err := s.Resolve(false); err == nil || !strings.Contains(err.Error(), advice) {
		t.Errorf("got %v, want an error with %s", err, advice)
	}
	resolved(t, nil, append(env, advice), false)
}
