package cmdutil

import (
	"dlock/inspect/who"
	"dlock/ui/cli/internal/exit"
)

// NewWhoSession returns a session that samples c's nodes, unless the settings forbid MONITOR.
func (f *Factory) NewWhoSession(c *Connection) (*who.Session, error) {
	if why := f.WhyNoMonitor(); why != "" {
		return nil, exit.Errorf(exit.Refused,
			"%s, so holders and waiters cannot be sampled; --no-monitor=false allows it for one run", why)
	}
	if len(c.Nodes) == 0 {
		return nil, exit.Usagef("sampling works on Redis only; other stores report holders and waiters directly (see dlock get)")
	}
	return who.NewSession(c.Nodes, c.Inspector, c.Holds), nil
}

// WhyNoMonitor names the setting that disables MONITOR, "" if none does.
func (f *Factory) WhyNoMonitor() string {
	if by := f.Settings.NoMonitorBy(); by != "" {
		return "MONITOR is disabled by " + by
	}
	return ""
}
