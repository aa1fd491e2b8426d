package judge

import "dlock/inspect/dialect"

// Raw returns the entries of a copy that was read raw, or nil. They may be secrets; see [dialect.Raw.Shown].
func (c Copy) Raw() *dialect.Raw { return c.read.Raw() }

// Raw returns the key as it was read for a plan that removes one entry of an unknown format, and nil for other plans.
func (p Plan) Raw() *dialect.Raw {
	if p.from == nil || dialect.RawRequestFor(p.ID.Key, p.Token) == nil {
		return nil
	}
	return modelOf(*p.from, p.Token).Raw()
}

// Unrecognised reports whether etcd or ZooKeeper has something under the name that matches no lock
// recipe. Error describes it.
func (c Copy) Unrecognised() bool { return c.Answer == AnswerDenied && c.foreign }
