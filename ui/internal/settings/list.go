package settings

import (
	"slices"
	"strconv"
	"strings"

	"dlock/inspect/dialect"
	"dlock/lockcore/node"
	"dlock/ui/internal/document"
	"dlock/ui/internal/text"
)

// Listing is what `config -o json` prints.
type Listing struct {
	Schema     int      `json:"schema"`
	ConfigFile *string  `json:"config_file"`
	Profile    *string  `json:"profile"`
	Settings   []Listed `json:"settings"`
	Unused     []Unused `json:"unused"`
	// Muted is nil unless groups were muted in the live view.
	Muted *SavedMutes `json:"muted_groups,omitempty"`
}

// SavedMutes are the groups that were muted in the live view, and the file that keeps them.
type SavedMutes struct {
	Groups []string `json:"groups"`
	File   string   `json:"file"`
}

// Listed is one setting. A secret has no value here, only Set.
type Listed struct {
	Name   string   `json:"name"`
	Values []string `json:"values"`
	Secret bool     `json:"secret"`
	Set    bool     `json:"set"`
	From   Source   `json:"from"`
	Where  *string  `json:"where"`
}

// Unused is a key of the profile that does not count, and why.
type Unused struct {
	Key   string `json:"key"`
	Where string `json:"where"`
	Why   string `json:"why"`
}

// DescribeUnused returns one sentence for each run of keys that have the same reason.
func DescribeUnused(all []Unused) (sentences []string) {
	var keys []string
	for n, u := range all {
		keys = append(keys, u.Key+" ("+u.Where+")")
		if n == len(all)-1 || all[n+1].Why != u.Why {
			sentences = append(sentences, "not used: "+strings.Join(keys, ", ")+", because "+u.Why)
			keys = nil
		}
	}
	return sentences
}

// List describes the settings in force. No secret is part of it.
func (s *Settings) List() Listing {
	c := Listing{Schema: document.Schema, Profile: document.Text(s.profile), Settings: []Listed{}, Unused: []Unused{}}
	if s.file != nil {
		c.ConfigFile = document.Text(s.file.name)
	}

	addFrom := func(name string, o Origin, secret bool, values ...string) {
		one := Listed{
			Name:   name,
			Secret: secret,
			From:   o.Kind,
			Set:    o.Kind != FromDefault,
			Values: []string{},
			Where:  document.Text(o.where),
		}
		for _, v := range values {
			if text.HasCredentials(v) && name != "node" && name != flagExporter {
				v = "(URL hidden)"
			}
			if v != "" {
				one.Values = append(one.Values, document.Prose(v))
			}
		}
		c.Settings = append(c.Settings, one)
	}
	add := func(name string, secret bool, values ...string) { addFrom(name, s.From(name), secret, values...) }

	for _, one := range catalogue {
		switch flag := s.flags.Lookup(one.flag); one.flag {
		case "node":
			add("node", false, maskAll(s.Nodes)...)
		case "db":
			from, numbers := s.databases()
			addFrom("db", from, false, numbers...)
		case "timeout":
			name := "timeout"
			if lock := s.ForNearbyLock(); lock != nil && s.Store() == dialect.Redis { // there are two defaults
				add(name, false, string(text.Exact(lock.Timeout)))
				name = "timeout (inspect)"
			}
			addFrom(name, s.From("timeout"), false, string(text.Exact(s.Timeout)))
		case "match":
			add("match", false, s.Globs()...)
		case "mute":
			add("mute", false, s.Mute...)
		case flagMaxHold, flagLeader:
			add(one.flag, false, s.statedAs(one.flag)...)
		case flagExporter:
			add(one.flag, false, s.ShownExporter())
		case "password-command":
			add(one.flag, true) // the line may have a secret in it
		case "via", "holder-command":
			add(one.flag, false, withoutArguments(flag.Value.String()))
		case "audit":
			add("audit", false, s.AuditFile())
		default:
			add(one.flag, false, flag.Value.String())
		}
		switch one.flag {
		case "all":
			add(keyLocks, false, s.Look.Locks...)
			add(keyData, false, s.Look.Data...)
		case "user":
			add("password", true)
		case "sentinel-user":
			add("sentinel-password", true)
		}
	}
	add(keyTag, false, s.Tag)
	add(keyTagColor, false, s.TagColor)

	for _, e := range s.unused {
		c.Unused = append(c.Unused, Unused{
			Key:   e.key,
			Where: document.Prose(e.from.where),
			Why: "the nodes come from " + s.From("node").String() +
				", and a profile's connection settings apply only to its own nodes",
		})
	}
	c.Unused = append(c.Unused, s.Misplaced()...)
	return c
}

// withoutArguments returns the program of a command line. Its arguments and variables may be secrets.
func withoutArguments(line string) string {
	words := strings.Fields(line)
	switch {
	case len(words) == 0:
		return ""
	case strings.ContainsAny(words[0], "=$`;|&<>("):
		return "(hidden)"
	case len(words) == 1:
		return words[0]
	}
	return words[0] + " (arguments hidden)"
}

// databases returns the setting db and its origin, or the databases in use if the nodes' URLs select others.
func (s *Settings) databases() (from Origin, numbers []string) {
	for _, u := range s.urls() {
		db := s.DB
		if u.DB >= 0 && !s.overridesDB {
			db = u.DB
		}
		if !slices.Contains(numbers, strconv.Itoa(db)) {
			numbers = append(numbers, strconv.Itoa(db))
		}
	}
	from = s.From("db")
	setting := strconv.Itoa(s.DB)
	appliesToAll := !slices.ContainsFunc(numbers, func(n string) bool { return n != setting })
	// A setting that the user has made keeps its row if it applies to any node.
	if appliesToAll || from.Kind != FromDefault && slices.Contains(numbers, setting) {
		return from, []string{setting}
	}
	return s.From("node"), numbers
}

// maskAll returns the URLs without their passwords. One that cannot be read is
// not repeated at all.
func maskAll(urls []string) []string {
	var out []string
	for _, raw := range urls {
		shown, err := node.Mask(raw)
		if storeOf(raw) != dialect.Redis {
			shown = maskStore(raw)
		} else if err != nil {
			shown = "(" + err.Error() + ")"
		}
		out = append(out, shown)
	}
	return out
}
