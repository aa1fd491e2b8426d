package dialect

// nodeRedlock is mike-marcacci/node-redlock and its fork by sesamecare:
// sixteen random bytes in hexadecimal, one value for all names of a lock. Much
// else has that form, but neither UUID does.
type nodeRedlock struct{ uniqueText }

func (nodeRedlock) Name() string { return "node-redlock" }

func (r nodeRedlock) Recognise(e Entry) (Decoded, bool) {
	v := e.text()
	_, perhapsPHP := under(e.Key, malkuschOld)
	if perhapsPHP {
		v = unwrap(v)
	}
	if !isHex(v, 32) || isUUID4Hex(v) {
		return Decoded{}, false
	}
	if perhapsPHP {
		return among(e, Possible, Holder{}, malkusch{}.Name(), r.Name()), true
	}
	return mutex(e, Possible, Holder{}), true
}
