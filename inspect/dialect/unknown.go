package dialect

// Unknown is the name of the dialect that takes what no other recognises.
const Unknown = "unknown"

// unknown treats a string as an opaque token, as every library does that locks
// with SET NX and releases by compare-and-delete; it names those that write
// tokens of this form. Of anything else it only says that it is there.
type unknown struct{}

func (unknown) Name() string { return Unknown }

func (unknown) Patterns() []string { return []string{"lock:*"} }

func (unknown) Recognise(e Entry) (Decoded, bool) {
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

// repeats: the application chooses the value, a random number or a word.
func (unknown) repeats(token string) bool {
	_, known := guess(Text("", token))
	return !known && !distinct(token)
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
