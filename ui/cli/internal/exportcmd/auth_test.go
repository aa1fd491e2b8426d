package exportcmd

import (
	"net/http/httptest"
	"testing"

	"dlock/ui/cli/internal/clitest"
	"dlock/ui/internal/settings"
)

func TestFileFormsOfWebAuth(t *testing.T) {
	for form := range clitest.Encodings("") {
		t.Run(form, func(t *testing.T) {
			file := func(s string) string { return clitest.TempFile(t, clitest.Encodings(s)[form]) }
			var s settings.Settings
			request := httptest.NewRequestWithContext(t.Context(), "GET", "/", nil)
			request.SetBasicAuth("ana", "pö")
			if auth, err := newServerAuth(&s, options{authentication: file("ana:pö\n\n")}); err != nil || !auth.authenticates(request) {
				t.Errorf("--web-auth lets nobody in: %v", err)
			}
		})
	}
}
