package cmdutil

import "dlock/ui/internal/settings"

// ApplyStatements makes the user's statements count for this deployment's inspectors. Their keys are scanned for too,
// unless the command line has chosen others.
func (f *Factory) ApplyStatements() {
	look := &f.Settings.Look
	look.Statements = f.Settings.Statements
	look.ScanStated = !f.hasTypedGlobs()
}

func (f *Factory) hasTypedGlobs() bool {
	return f.hasKeyArguments || f.Settings.From("match").Kind == settings.FromFlag
}
