package cmdutil

import (
	"context"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/words"
)

// lateScan is the age of a scan from which watch and export warn.
const lateScan = 5 * time.Second

// observingInspector is an inspector whose snapshots are also passed to saw.
type observingInspector struct {
	Inspector
	saw func(inspect.Snapshot)
}

func (o observingInspector) Watch(ctx context.Context, emit func(inspect.Snapshot)) error {
	return o.Inspector.Watch(ctx, func(s inspect.Snapshot) {
		o.saw(s)
		emit(s)
	})
}

// MonitorScans does for watch and export what the live view does on its screen: it
// warns once if new locks appear late, or exist outside the default globs, or if a scan skips keys.
func (f *Factory) MonitorScans(in Connections) {
	for i, d := range f.Deployments() {
		if in[i].databases == nil {
			continue
		}
		var warned, behind, outside, skipped bool
		in[i].Inspector = observingInspector{in[i].Inspector, func(s inspect.Snapshot) {
			late := !s.Scan.AsOf.IsZero() && s.At.Sub(s.Scan.AsOf) >= lateScan
			if !s.Scan.Dropped.IsZero() && !behind {
				behind = true
				d.Warnf("locks are acquired faster than dlock can read them, so some are not counted; raise --scan-budget or narrow the globs")
			}
			if others := words.ShowsOthers(s.Scan, "--all"); others != "" && !outside {
				outside = true
				d.Warnf("not covered: %s", others)
			}
			if s.Scan.Unread > 0 && !skipped {
				skipped = true
				d.WarnUnread(s)
			}
			if late && !warned && s.Scan.Untracked != "" {
				warned = true
				d.Warnf("new locks appear with a delay: %s", words.ScanAge(s.Scan, s.At))
			}
		}}
	}
}
