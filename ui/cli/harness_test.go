package cli

import (
	"crypto/sha256"
	"encoding/hex"

	"dlock/lockcore/node"
	"dlock/ui/settings"
)

func newRedactor(urls []string, password string) node.Secrets {
	return settings.Access{Nodes: urls, Password: password}.Secrets()
}

// tokenSHA256 is what stands for a token in the audit file, and for a hidden value.
func tokenSHA256(token string) string {
	sum := sha256.Sum256([]byte(token))
	return hex.EncodeToString(sum[:8])
}
