package dialect

// Naming is what the name of a library's holder stands for. It decides whether a holder command that finds nothing
// under that name shows that the holder is gone.
type Naming uint8

const (
	// NamesNoProcess is for a client's ID, a job, a query, a permit or a person, however it is spelled. It is the
	// default, since a name that is wrongly taken for a process makes a running holder seem gone.
	NamesNoProcess Naming = iota
	// NamedByApplication is for a value that the application composes. It may name a process, but any text before a
	// number passes for a host.
	NamedByApplication
	// NamesProcess is for a name or a host that the library takes from the process or its configuration.
	NamesProcess
)

// NamingOf returns what a library in Redis declares.
func NamingOf(library string) Naming {
	d, _ := ByName(library)
	declared, ok := d.(interface{ naming() Naming })
	if !ok {
		return NamesNoProcess
	}
	return declared.naming()
}
