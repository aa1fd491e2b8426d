package audit

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
)

func TestErrorsNameOnlyTheDefaultFile(t *testing.T) {
	t.Parallel()
	for _, isDefault := range []bool{true, false} {
		folder := filepath.Join(t.TempDir(), "dlock")
		name := filepath.Join(folder, "audit.jsonl")
		options := Options{Managed: isDefault, Now: time.Now}
		if err := os.Mkdir(folder, 0o700); err != nil {
			t.Fatal(err)
		}
		log, _, err := Open(name, options)
		if err != nil {
			t.Fatal(err)
		}

		// A file in the folder's place also stops root.
		if err := os.RemoveAll(folder); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(folder, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		_, _, openErr := Open(name, options)
		for _, err := range []error{openErr, log.RecordResult(inspect.Result{})} {
			if err == nil || strings.Contains(err.Error(), name) != isDefault {
				t.Errorf("default file: %t; got %v", isDefault, err)
			}
		}
	}
}
