package dialect

// redsync is go-redsync/redsync: sixteen random bytes in base64 under a name
// that the application chooses. Keys and checksums have that form too.
type redsync struct{ uniqueText }

func (redsync) Name() string { return "redsync" }

func (redsync) settings(string) Settings {
	return Settings{TTL: "WithExpiry", Renew: "call Extend while the work runs"}
}

func (redsync) Recognise(e Entry) (Decoded, bool) {
	if !isBase64(e.text(), 16) {
		return Decoded{}, false
	}
	return mutex(e, Possible, Holder{}), true
}
