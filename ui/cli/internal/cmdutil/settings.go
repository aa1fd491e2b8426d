package cmdutil

import (
	"github.com/spf13/pflag"

	"dlock/inspect/access"
	"dlock/ui/internal/cmdline"
	"dlock/ui/settings"
)

// Settings refers to a [settings.Settings], without the methods that use Redis nodes. The package comment says why.
type Settings struct {
	*settingFields
	settingMethods
}

type settingFields settings.Settings

type settingMethods interface {
	Register(f *pflag.FlagSet, env settings.Environment, themes []string)
	Resolve(ownNodes bool) error
	OpenStore(readOnly bool) (access.Server, error)

	From(name string) settings.Origin
	List() settings.Listing
	ConflictWarning() string
	InsecureBy() string
	NoMonitorBy() string
	ReadOnlyBy() string

	Deployment() string
	Profiles() []string
	Several() []string

	Globs() []string
	Prefix() string
	AuditFile() string
	PasswordFile(name, what string) (string, error)

	PasteableForNode(i int) []string
	ReleaseAccess() cmdline.Access
	Repeated() []string
	RepeatedPrefix() []string
}

func referTo(s *settings.Settings) Settings {
	return Settings{settingFields: (*settingFields)(s), settingMethods: s}
}

// WholeSettings returns a Factory's settings with all their methods, for a command that opens nodes itself.
func WholeSettings(f *Factory) *settings.Settings {
	return (*settings.Settings)(f.Settings.settingFields)
}

// clone returns a Factory that has its own copy of the settings, and connects with those.
func (f *Factory) clone() *Factory {
	other := *f
	own := *WholeSettings(f)
	other.Settings = referTo(&own)
	other.Connect = other.connectNodes
	return &other
}
