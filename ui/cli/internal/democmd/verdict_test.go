package democmd

import "testing"

func TestTheVerdictNamesOnlyWhatWasChecked(t *testing.T) {
	const exclusive = "no two workers were ever in one critical section"
	for _, c := range []struct {
		mode demoModeJSON
		want string
	}{
		{demoModeJSON{Mode: "redlock", Visits: 9, Updates: 8}, exclusive + ", and no update was lost"},
		{demoModeJSON{Mode: "redlock", Visits: 9}, exclusive},
		{demoModeJSON{Mode: "redlock"}, "there was nothing to check"},
		{demoModeJSON{Mode: "optimistic", Visits: 9, Updates: 8}, "no update was lost"},
		{demoModeJSON{Mode: "redlock", Visits: 9, Broken: []string{"two holders"}}, "BROKEN: two holders"},
		{
			demoModeJSON{Mode: "none", Visits: 9, Updates: 8, DoubleEntries: 2, LostUpdates: 1},
			"two workers were in one critical section 2 times, and the database lost 1 update",
		},
	} {
		got := c.mode.verdict()
		if got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}
