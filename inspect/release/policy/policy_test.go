package policy

import (
	"slices"
	"testing"

	"dlock/inspect/testdata/reftest"
)

var kindNames = [numKinds]string{
	plainLock:         "a lock",
	valuableLock:      "a lock that stores a record or has a secret's name",
	lockOutside:       "a lock outside the prefix and `locks`, unless its format is certain",
	guessedLock:       "a string without a lock word that is a lock only by its value, such as redis-py's UUID",
	credentialOutside: "a credential outside the prefix that passes for a lock, such as `vault:lease:token`",
	lockByName:        "possible data under the prefix, or a lock-like string outside it",
	dataOutside:       "other possible data",
	unknownHash:       "an [unknown hash](#unknown-formats) under the prefix",
	otherCollection:   "under the prefix, an unknown set or sorted set, or a Redisson lock with another token on each node",
}

func TestWhatOneColumnRefusesNoOtherDeletesWithoutACopy(t *testing.T) {
	for k, row := range table {
		if slices.Contains(row[:], Refuse) && slices.Max(row[:]) > MustCopy {
			t.Errorf("%s: %v", kindNames[k], row)
		}
	}
}

func TestReferenceShowsTheTable(t *testing.T) {
	actions := map[Action]string{Refuse: "refuse", MustCopy: "must copy", TryCopy: "copy", Delete: "delete"}
	columns := [numChoices]string{
		InList:      "List or search",
		ByCondition: "Condition",
		ByToken:     "`--token`",
		AtPrompt:    "Prompt",
		ByForce:     "`--force`",
	}
	reftest.Section(t, "../../../docs/reference/release.md", "policy", func(string) string {
		lines := reftest.Header(append([]string{"Key"}, columns[:]...)...)
		for k, row := range table {
			cells := []string{kindNames[k]}
			for _, action := range row {
				cells = append(cells, actions[action])
			}
			lines += reftest.Row(cells...)
		}
		return lines
	})
}
