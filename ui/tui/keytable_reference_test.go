package tui

import (
	"cmp"
	"slices"
	"strings"
	"testing"

	"dlock/inspect/testdata/reftest"
	"dlock/ui/internal/draw"
)

func TestReferenceOfKeys(t *testing.T) {
	const page = "../../docs/reference/keys.md"
	live := keyEntries(newKeyMap(false, false, false))
	reftest.Section(t, page, "live view", func(string) string { return keysTable(live) })
	for _, mode := range []struct {
		section string
		keys    keyMap
	}{
		{"demo", newKeyMap(true, false, false)},
		{"tour", newKeyMap(false, true, false)},
		{"replay", newKeyMap(false, false, true)},
	} {
		own := slices.DeleteFunc(keyEntries(mode.keys), func(e keyEntry) bool { return slices.Contains(live, e) })
		reftest.Section(t, page, mode.section, func(string) string { return keysTable(own) })
	}
	reftest.Section(t, page, "commands", func(string) string {
		var list string
		for _, c := range commands() {
			list += "* `:" + c.name + "` " + string(c.args) + "\n"
		}
		return list
	})
}

// keyEntry is one binding on the page: its keys and action in text.
type keyEntry struct {
	group group
	in    view
	text  string
}

// keysTable has one row for the keys of a group that work in the same views.
func keysTable(entries []keyEntry) string {
	type row struct {
		group group
		in    view
	}
	var rows []row
	texts := map[row][]string{}
	for _, e := range entries {
		r := row{e.group, e.in}
		if texts[r] == nil {
			rows = append(rows, r)
		}
		texts[r] = append(texts[r], e.text)
	}
	slices.SortStableFunc(rows, func(a, b row) int { return cmp.Compare(a.in, b.in) })
	table := reftest.Header("Views", "Keys")
	for _, r := range rows {
		table += reftest.Row(viewNames(r.in), strings.Join(texts[r], "; "))
	}
	return table
}

// keyEntries lists the keys in the order of the help screen.
func keyEntries(m keyMap) (entries []keyEntry) {
	glyphs := &draw.Glyphs{Up: "↑", Down: "↓", Arrow: "→", Back: "←"}
	for _, g := range groups {
		for _, b := range m {
			if b.group != g || b.label == "" {
				continue
			}
			var keys []string
			for _, key := range b.triggersIn(0) {
				written := "`" + string(keysText(glyphs, key)) + "`"
				if except := b.notIn[key]; except != 0 {
					written += " (not in " + viewNames(except) + ")"
				}
				keys = append(keys, written)
			}
			if len(b.homeKeys) > 0 {
				atHome := strings.ReplaceAll(string(keysText(glyphs, b.homeKeys...)), " ", "` `")
				keys = append(keys, "(on the first screen also `"+atHome+"`)")
			}
			entries = append(entries, keyEntry{g, b.in, strings.Join(keys, " ") + " " + string(b.label)})
		}
	}
	return entries
}

func viewNames(set view) string {
	if set == 0 {
		return "all"
	}
	var names []string
	for _, s := range viewTable {
		if s.id&set != 0 {
			names = append(names, s.name)
		}
	}
	return strings.Join(names, ", ")
}
