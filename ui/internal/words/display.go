package words

import "strings"

// Quarantine is the word for a deployment on which only dlock's own clients cannot acquire locks.
const Quarantine = "QUARANTINE"

var display = strings.NewReplacer(
	// evidence.WhyNoString and evidence.WhyTooLarge
	"the key is no string and cannot be a lock token", "the key is not a string and cannot be a lock token",
	"what the key holds is too large to be a lock's, so it was not read",
	"the value is too large to be a lock, so it was not read",
	// ensemble.PatroniRefusal
	"taking Patroni's leader key away starts a failover of the database",
	"deleting Patroni's leader key starts a database failover",
	// inspect.Outcome
	"owner changed, not touched", "different holder, not released",
	"came back (its holder re-created it)", "the same token is back",
)

// Role returns the display text of a replication role as the server reports it.
func Role(role string) string {
	if role == "master" {
		return "primary"
	}
	return role
}

// Display returns s with each such constant replaced by its display text.
func Display(s string) string { return display.Replace(s) }
