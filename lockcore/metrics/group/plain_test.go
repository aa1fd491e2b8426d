package group_test

import (
	"regexp"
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
		"ImportCSVFromSFTP":                   "ImportCSVFromSFTP",
		"ExportGDPRDataToS3":                  "ExportGDPRDataToS*",
		"mail:O'Brien:7":                      "mail:O'Brien:*",
		"task:b'Plum'":                        "task:b*",
		"backup@eu-west-1":                    "backup@eu-west-*",
		"backup@eu:daily":                     "backup@eu:daily",
		"sync:Plum@db":                        "sync:*",
		"dump -uroot -pPlum#9 shop":           "dump -uroot -p*",
		"dump -p-Plum":                        "dump -p*",
		"curl -u etl:Plum":                    "curl -u etl:*",
		"push --api-key Plum":                 "push --api-key *",
		"sync --tenant acme":                  "sync --tenant acme",
		"rsync -av -t acme --user ana":        "rsync -av -t acme --user ana",
		"dump --password Plum":                "dump --password *",
		"report --daily":                      "report --daily",
		"map[password:Plum user:etl]":         "map[password:*",
		"password:reset:7":                    "password:reset:*",
		"change_password:7:mail":              "change_password:*:mail",
		"jane@example.com":                    "*",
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

func TestALabelWithoutWordsHasTheHashOfItsGroup(t *testing.T) {
	form := regexp.MustCompile(`^\W*\*#[a-p]{6}$`)
	groupOf := make(map[string]string)
	for _, name := range []string{
		"\xffPlum", `{"job":"mail","id":7}`, `{"job":"mail","id":81}`, `{"job":"backup","id":7}`,
		"Plum@db:5432", "Plum@db/shop", "jane@example.com:cart", "joe@example.com:cart", "jane@example.com:mail",
	} {
		label := group.Label(name)
		if !form.MatchString(label) || group.Label(label) != label || group.NewSet(1).Of(name) != label {
			t.Errorf("%q has the label %q", name, label)
		}
		for other, ofOther := range groupOf {
			if (other == label) != (ofOther == group.Of(name)) {
				t.Errorf("%q has the label %q, and %q has %q", name, label, ofOther, other)
			}
		}
		groupOf[label] = group.Of(name)
	}
}
