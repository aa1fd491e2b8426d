package cmdline

import (
	"dlock/inspect"
	"dlock/ui/text"
)

// ReleaseSaved is [Release] for a lock from a file, which has neither the content to plan a release nor the options
// that reach the servers. The release itself reports if it is impossible, or needs confirmation.
func ReleaseSaved(l *inspect.Lock) (commands []text.Safe) {
	holders := releasable(l)
	for _, o := range holders[:min(len(holders), maxReleases)] {
		options := append(tokenOption(o.Token), "--hold", HoldOf(l, o.Token).String())
		commands = append(commands, Command("release", []string{l.ID.Key}, options...))
	}
	return commands
}
