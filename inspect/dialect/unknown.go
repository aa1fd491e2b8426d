package dialect

// Unknown is the name of the dialect that takes what no other recognises.
const Unknown = "unknown"

// unknown treats a string as an opaque token, as every library does that locks
// with SET NX and releases by compare-and-delete; it names those that write
// tokens of this form. Of most collections it only says that they are there.
type unknown struct{ chosenText }

func (unknown) Name() string { return Unknown }

func (unknown) naming() Naming { return NamedByApplication }

func (unknown) Patterns() []string { return []string{"lock:*"} }

func (unknown) Recognise(e Entry) (Decoded, bool) {
	if holders := unknownHolders(e); holders != nil {
		return Decoded{Kind: Semaphore, Holders: holders}, true
	}
	if !e.HasValue {
		return Decoded{Anonymous: true}, true
	}
	if d, ok := guess(e); ok {
		return d, true
	}
	h := readValue(e.Key, e.Value).Holder
	h.Token, h.Count = e.Value, 1
	return Decoded{Holders: []Holder{h}}, true
}

// unknownHolders reads a set or a hash with a lock word in its name whose members all name a
// process, or all are random tokens. Except for an [unknownHash] they are shown and not released: only
// the program's source can tell what else a release has to change.
func unknownHolders(e Entry) (holders []Holder) {
	if e.Type != "set" && e.Type != "hash" || !SaysLock(e.Key) {
		return nil
	}
	for _, i := range e.Items {
		h := readValue(e.Key, i.Name).Holder
		// The fields of a hash may be the IDs of what is locked.
		random := e.Type == "set" && uuidLength(i.Name) > 0
		if h.PID == 0 && !random || len(holders) > 0 && (h.PID == 0) != (holders[0].PID == 0) {
			return nil
		}
		h.Token, h.Count = i.Name, 1
		holders = append(holders, h)
	}
	sortByToken(holders)
	return holders
}

func (unknown) Release(e Entry, h Holder) (Release, error) { return deleteAndWake(e, h) }

// Questions asks for what would tell the library: the channels of Spring, and a job of
// BullMQ or Bull, whose prefix and token the application may choose.
func (unknown) Questions(e Entry, d Decoded) [][]string {
	return append(askSpring(e, d), bullJobs{}.Questions(e, d)...)
}

func (unknown) Learn(e Entry, d *Decoded, answers []any) Extra {
	if len(answers) > 0 && askSpring(e, *d) != nil {
		learnSpring(d, answers[0])
		answers = answers[1:]
	}
	if job, _ := bullRunIn(answers); job.runs() && len(d.Holders) == 1 {
		*d = job.decode(e)
	}
	return Extra{}
}
