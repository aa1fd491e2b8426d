package group_test

import (
	"testing"

	"dlock/lockcore/metrics/group"
)

func TestALabelEndsWithThePlainText(t *testing.T) {
	for name, want := range map[string]string{
		"order:42":                            "order:*",
		"{cart}/größe:नाम":                    "{cart}/größe:नाम",
		"build:@scope/left-pad":               "build:@scope/left-pad",
		"PDFToHTMLConverterLock":              "PDFToHTMLConverterLock",
		"sync:postgres://etl:Plum@db/shop":    "sync:postgres:*",
		"sync:etl:Plum#or=chard@db":           "sync:etl:*",
		"sync:etl:@Plum@db":                   "sync:etl:*",
		"/locks/mail/jane%40example.com/step": "/locks/mail/*",
		"fetch:/a.zip?sig=Plum":               "fetch:/a.zip*",
		"job=email:7":                         "job=*",
		`Import:{"password":"Plum"}`:          "Import:{*",
		"hook:QxKrtLmGvnPHksTRwzMbq":          "hook:*",
		"\xffPlum":                            "*",
		"":                                    "(empty)",
	} {
		got := group.Label(name)
		if got != want || group.Label(got) != got || group.NewSet(1).Of(name) != got {
			t.Errorf("%q has the label %q, want %q", name, got, want)
		}
	}
}

func TestGroupsWithOneLabelStayApart(t *testing.T) {
	const email, backup = "job=email:7", "job=backup:7"
	if group.Of(email) == group.Of(backup) || group.Label(email) != group.Label(backup) {
		t.Error(group.Of(email), group.Of(backup), group.Label(email), group.Label(backup))
	}
}
