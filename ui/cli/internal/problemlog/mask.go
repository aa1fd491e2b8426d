package problemlog

import (
	"regexp"
	"slices"
	"sync"

	"dlock/inspect"
)

// masked is the lock as /locks shows it without --web-auth, and without the password of a URL in its key or its
// holders, since a log has more readers than a server.
func masked(l *inspect.Lock) *inspect.Lock {
	s := inspect.Snapshot{Locks: []*inspect.Lock{l}}
	out := *s.WithoutGuessableHashes().WithMaskedNames().Locks[0]
	out.ID.Key = hidePassword(out.ID.Key)
	out.Owners = slices.Clone(out.Owners)
	for i := range out.Owners {
		owner := &out.Owners[i]
		owner.Name = hidePassword(owner.Called()) // the changed token would no longer pass for a name
		owner.Token = hidePassword(owner.Token)
	}
	return &out
}

// urlPassword reaches to a word's last @, since people do not escape the @ and / in their passwords.
var urlPassword = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`(://[^\s/:]*:)\S+@`) })

func hidePassword(text string) string { return urlPassword().ReplaceAllString(text, "$1[hidden]@") }
