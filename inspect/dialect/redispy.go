package dialect

import "strings"

// redisPy is the Lock of redis-py and valkey-py: a UUID made from the time at
// which acquire began and the network address of the machine.
type redisPy struct{ uniqueText }

func (redisPy) Name() string { return "redis-py" }

func (redisPy) settings(string) Settings {
	return Settings{TTL: "timeout", Renew: "call reacquire() while the work runs"}
}

func (redisPy) usual() Habits { return Habits{Endless: true} }

func (r redisPy) Recognise(e Entry) (Decoded, bool) {
	h, ok := redisPyHolder(e.text())
	if !ok {
		return Decoded{}, false
	}
	if isDjangoKey(e.Key) {
		return among(e, Likely, h, r.Name(), "django-redis"), true
	}
	d := mutex(e, Likely, h)
	d.Habits = r.usual()
	return d, true
}

// redisPyHolder reads the token that several Python libraries take over from
// redis-py. Its address is no owner: containers reuse addresses, and the UUID may be the ID of
// a record that another machine made.
func redisPyHolder(value string) (Holder, bool) {
	made, _, ok := uuid1(value)
	return Holder{Since: made}, ok
}

// isDjangoKey reports prefix:version:name, which Django makes of every name
// unless the application has its own rule.
func isDjangoKey(key string) bool {
	_, rest, _ := strings.Cut(key, ":")
	version, name, ok := strings.Cut(rest, ":")
	return ok && name != "" && isDigits(version)
}
