package cli

import (
	"dlock/lockcore/node"
	"dlock/ui/internal/settings"
)

func newRedactor(urls []string, password string) node.Secrets {
	return settings.Access{Nodes: urls, Password: password}.Secrets()
}
