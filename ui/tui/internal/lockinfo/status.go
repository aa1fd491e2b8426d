package lockinfo

import (
	"dlock/inspect"
	"dlock/ui/internal/lockdesc"
)

// StatusName is what a lock's row calls its status, in lower case.
func StatusName(l *inspect.Lock) string { return lockdesc.Live.Name(l.Status(), l) }

// IsFree reports whether a lock's row says so.
func IsFree(l *inspect.Lock) bool { return StatusName(l) == lockdesc.Free }
