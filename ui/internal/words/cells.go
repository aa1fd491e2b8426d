package words

import (
	"strings"

	"dlock/inspect"
	"dlock/ui/internal/text"
)

// State is a lock's state in capitals, with its flags after it. That the key may be
// data comes first, so that no narrow column cuts it off.
func State(l *inspect.Lock) text.Safe {
	s := strings.ToUpper(string(l.State))
	switch {
	case l.Companion != nil:
		s = string(NoLock)
	case l.Has(inspect.Data):
		s = string(Data)
	case l.Has(inspect.Perhaps):
		s = string(Perhaps)
	}
	if !l.IsCertain() && l.State != inspect.Held {
		s += "," + string(l.State)
	}
	for _, f := range l.Flags {
		if f != inspect.Perhaps && f != inspect.Data {
			s += "," + string(f)
		}
	}
	return text.Clean(s)
}
