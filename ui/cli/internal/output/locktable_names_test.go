package output

import (
	"strings"
	"testing"

	"dlock/inspect"
	"dlock/ui/internal/document"
)

func TestSimilarKeysStayDifferentInANarrowTable(t *testing.T) {
	regions := []string{"africa", "europe", "pacific"}
	var part document.Part
	for _, region := range regions {
		key := "lock:billing-service:customer-accounts:" + region + ":invoice-runs:monthly:20261103"
		part.Locks = append(part.Locks, &inspect.Lock{ID: inspect.ID{Key: key}, State: inspect.Held})
	}
	var out strings.Builder
	pg := &Page{Options: Options{Width: 80}}
	if err := pg.Locks(&out, false, part); err != nil {
		t.Fatal(err)
	}
	for _, region := range regions {
		if !strings.Contains(out.String(), region) {
			t.Errorf("%s is missing:\n%s", region, out.String())
		}
	}
}
