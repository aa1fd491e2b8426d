package dialect

// arq is the Python job queue: a mark that a job is being worked on.
type arq struct{ repeatingText }

func (arq) Name() string { return "arq" }

func (arq) Patterns() []string { return []string{"arq:in-progress:*"} }

func (arq) Recognise(e Entry) (Decoded, bool) {
	if _, ok := under(e.Key, "arq:in-progress:"); !ok || e.text() != "1" {
		return Decoded{}, false
	}
	d := mutex(e, Certain, Holder{})
	d.Kind, d.Habits = Job, Habits{Consequence: "a worker starts the job again, even if it is still running"}
	return d, true
}
