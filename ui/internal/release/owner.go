package release

import (
	"slices"

	"dlock/inspect"
	"dlock/inspect/dialect"
)

// OwnedBy reports whether an owner of a lock has one of these names or tokens. A value such as 1 identifies no holder.
func OwnedBy(l *inspect.Lock, owner inspect.Owner, names ...string) bool {
	isNamed := func(o inspect.Owner) bool {
		byName := o.Called() != "" && slices.Contains(names, o.Called())
		return byName || slices.Contains(names, o.Token) && !dialect.Filler(o.Token)
	}
	return l.State != inspect.Expired && (isNamed(owner) || isNamed(unmasked(l, owner)))
}

// unmasked is the owner of a confirmed lock as its stored value names it. It is for comparison only.
func unmasked(l *inspect.Lock, owner inspect.Owner) inspect.Owner {
	stored := l.StoredToken(owner.Token)
	if stored == owner.Token || !l.Sure() {
		return owner
	}
	return withValue(owner, l.ID.Key, stored)
}

// OwnerOfValue is the owner that a string key would have with this value.
func OwnerOfValue(key, value string) inspect.Owner { return withValue(inspect.Owner{}, key, value) }

func withValue(owner inspect.Owner, key, value string) inspect.Owner {
	owner.Token = value
	d, _ := dialect.Recognise(dialect.Text(key, value))
	if len(d.Holders) > 0 {
		owner.Name = d.Holders[0].Owner
	}
	return owner
}

// OwnerWith returns the owner with a token, and whether the lock has one.
func OwnerWith(l *inspect.Lock, token string) (inspect.Owner, bool) {
	i := slices.IndexFunc(l.Owners, func(o inspect.Owner) bool { return o.Token == token })
	if i < 0 {
		return inspect.Owner{Token: token}, false
	}
	return l.Owners[i], true
}
