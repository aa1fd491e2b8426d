package settings

import "slices"

// A setting can be given by a flag, a variable of the environment and a key of
// a profile; the first of these that gives it counts, then its default.
type setting struct {
	flag     string
	variable string // "" for none
	key      string // of a profile, "" for none
	kind     valueKind
	// reach says what the setting is about.
	reach scope
	// file marks the name of a file: in a profile it is taken from the
	// profile's folder.
	file bool
}

// scope is what a setting is about. It decides whether the value that a profile has
// for it counts.
type scope int

const (
	// looking is how locks are inspected. The value of a profile always counts.
	looking scope = iota
	// reaching is how the nodes are reached, and as which user. The value of a
	// profile is meant for the profile's own nodes only: credentials must go to no
	// others.
	reaching
	// showing is how output looks. It is all that the demo takes from a profile.
	showing
)

// catalogue lists all settings but the passwords, which no flag takes: other
// users of the machine can read command lines.
var catalogue = []setting{
	{flag: "node", key: keyNodes, kind: listValue, reach: reaching},
	{flag: "db", variable: "DLOCK_DB", key: "db", kind: numberValue, reach: reaching},
	{flag: "user", variable: "DLOCK_USER", key: "user", reach: reaching},
	{flag: "sentinel-user", variable: "DLOCK_SENTINEL_USER", key: "sentinel_user", reach: reaching},
	{flag: "password-command", variable: "DLOCK_PASSWORD_COMMAND", key: "password_command", reach: reaching},
	{flag: "password-ttl", variable: "DLOCK_PASSWORD_TTL", key: "password_ttl", kind: unitValue, reach: reaching},
	{flag: "via", variable: "DLOCK_VIA", key: "via", reach: reaching},
	{flag: "holder-command", variable: "DLOCK_HOLDER_COMMAND", key: "holder_command", reach: reaching},
	{flag: "command-timeout", variable: "DLOCK_COMMAND_TIMEOUT", key: "command_timeout", kind: unitValue, reach: looking},
	{flag: "tls", variable: "DLOCK_TLS", key: "tls", kind: boolValue, reach: reaching},
	{flag: "cacert", variable: "DLOCK_CACERT", key: "cacert", reach: reaching, file: true},
	{flag: "cert", variable: "DLOCK_CERT", key: "cert", reach: reaching, file: true},
	{flag: "key", variable: "DLOCK_KEY", key: "key", reach: reaching, file: true},
	{flag: "sni", variable: "DLOCK_SNI", key: "sni", reach: reaching},
	{flag: "insecure", variable: "DLOCK_INSECURE", key: "insecure", kind: boolValue, reach: reaching},
	{flag: "timeout", variable: "DLOCK_TIMEOUT", key: "timeout", kind: unitValue, reach: looking},
	{flag: "interval", variable: "DLOCK_INTERVAL", key: "interval", kind: unitValue, reach: looking},
	{flag: "scan-budget", variable: "DLOCK_SCAN_BUDGET", key: "scan_budget", kind: unitValue, reach: looking},
	{flag: "prefix", variable: "DLOCK_PREFIX", key: "prefix", reach: looking},
	{flag: "match", variable: "DLOCK_MATCH", key: "match", kind: listValue, reach: looking},
	{flag: "all", variable: "DLOCK_ALL", key: "all", kind: boolValue, reach: looking},
	{flag: "read-only", variable: "DLOCK_READ_ONLY", key: "read_only", kind: boolValue, reach: looking},
	{flag: "no-monitor", variable: "DLOCK_NO_MONITOR", key: "no_monitor", kind: boolValue, reach: looking},
	{flag: "trace", variable: "DLOCK_TRACE", key: "trace", kind: boolValue, reach: looking},
	{flag: "stuck-after", variable: "DLOCK_STUCK_AFTER", key: "stuck_after", kind: unitValue, reach: looking},
	{flag: flagMaxHold, variable: "DLOCK_MAX_HOLD", key: keyMaxHold, kind: tableValue, reach: looking},
	// Other nodes than the profile's would lack its leaders.
	{flag: flagLeader, variable: "DLOCK_LEADER", key: keyLeaders, kind: tableValue, reach: reaching},
	{flag: flagExporter, variable: "DLOCK_EXPORTER", key: "exporter", reach: reaching},
	{flag: "mute", variable: "DLOCK_MUTE", key: "mute", kind: listValue, reach: looking},
	{flag: "audit", variable: "DLOCK_AUDIT", key: "audit", reach: looking, file: true},
	{flag: "color", variable: "DLOCK_COLOR", key: "color", reach: showing},
	{flag: "ascii", variable: "DLOCK_ASCII", key: "ascii", kind: boolValue, reach: showing},
	{flag: "theme", variable: "DLOCK_THEME", key: "theme", reach: showing},
	{flag: "mouse", variable: "DLOCK_MOUSE", key: "mouse", kind: boolValue, reach: showing},
	{flag: "debug", variable: "DLOCK_DEBUG", reach: looking},
}

const keyNodes = "nodes"

// The keys of a profile that no flag stands for.
const (
	keyLocks                = "locks"
	keyData                 = "data"
	keyTag                  = "tag"
	keyTagColor             = "tag_color"
	keyPasswordFile         = "password_file"
	keyPasswordEnv          = "password_env"
	keySentinelPasswordFile = "sentinel_password_file"
	keySentinelPasswordEnv  = "sentinel_password_env"
	keyExporterPasswordFile = "exporter_password_file"
	keyExporterPasswordEnv  = "exporter_password_env"
)

var tagColors = []string{"red", "orange", "green", "blue", "purple", "grey"}

var profileGlobs = []string{keyLocks, keyData}

var profileTexts = []string{
	keyPasswordFile, keyPasswordEnv, keySentinelPasswordFile, keySentinelPasswordEnv, keyTag, keyTagColor,
	keyExporterPasswordFile, keyExporterPasswordEnv,
}

func profileKeys() []string {
	var keys []string
	for _, s := range catalogue {
		if s.key != "" {
			keys = append(keys, s.key)
		}
	}
	return slices.Concat(keys, profileGlobs, profileTexts)
}

// profileSetting describes a profile's key, if there is such a key.
func profileSetting(key string) (one setting, known bool) {
	for _, s := range catalogue {
		if s.key == key && key != "" {
			return s, true
		}
	}
	if slices.Contains(profileGlobs, key) {
		return setting{key: key, kind: listValue, reach: looking}, true
	}
	return setting{key: key, kind: textValue, reach: reaching}, slices.Contains(profileTexts, key)
}

func isProfileKey(key string) bool {
	_, known := profileSetting(key)
	return known
}

// takes says which values a profile's key accepts.
func (s setting) takes() string {
	if s.key == keyNodes {
		return `must be a list of URLs, for example ["redis://host1:6379", "redis://host2:6379"]`
	}
	return s.kind.takes()
}

type valueKind int

const (
	textValue   valueKind = iota
	unitValue             // a text that is a number with a unit
	listValue             // of texts
	boolValue             // true or false
	numberValue           // a whole one
	tableValue            // of statements, by glob
)

func (k valueKind) takes() string {
	switch k {
	case unitValue:
		return `must be a string with a unit, for example "300ms" (or "2%" for a percentage)`
	case listValue:
		return `must be a list of strings, for example ["lock:*", "job:*"]`
	case boolValue:
		return "must be true or false, without quotes"
	case numberValue:
		return "must be an integer, without quotes"
	default:
		return "must be a quoted string"
	}
}
