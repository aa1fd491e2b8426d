package evidence

import (
	"errors"

	"dlock/inspect/dialect"
)

// Undo returns what reverts the [Reading.Release] of a token. Its error is a clause that says why that is
// not possible. fenced is set if the lock has a fencing token.
func (r *Reading) Undo(key, token string, fence int64, fenced bool) (dialect.Undo, error) {
	a, err := r.action(key, token, fence)
	switch {
	case err != nil:
		return dialect.Undo{}, err
	case a.Script == nil:
		return dialect.Undo{}, errors.New("in this store only the holder itself can acquire the lock")
	case r.FieldsEnd:
		return dialect.Undo{}, errors.New("its fields have their own TTLs")
	case r.Raw() != nil:
		return r.Raw().Undo(token)
	}
	return a.Script.Undo(r.Entry(), r.Decoded(), fenced)
}
