package whycmd

import (
	"testing"

	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/diagnosis"
)

func TestATableOfRowsHasOnlyTheTimesThatSomeRowHas(t *testing.T) {
	var page output.Page
	page.Table(rowTable([]diagnosis.RowLine{{Key: "a", Holder: "web-1", Expires: "in 5s"}, {Key: "b", Holder: "web-2"}}))
	const want = "LOCK  HOLDER  EXPIRES\n" +
		"a     web-1   in 5s\n" +
		"b     web-2   -\n"
	if page.String() != want {
		t.Errorf("got\n%swant\n%s", page.String(), want)
	}
}
