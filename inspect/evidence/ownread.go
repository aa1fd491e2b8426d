package evidence

import "time"

// OwnRead is dlock's last read of a key, and its effect on the idle time. Each rule that tells that read from the
// access of a client goes by it.
type OwnRead struct {
	At time.Time
	// KeptAccess is the access that the idle time still counts from, which may be the read of another dlock process.
	// It is zero if the read has reset the idle time, or if that is unknown.
	KeptAccess time.Time
}

// KeptIdleTime reports whether the key has a known idle time that the read has not reset.
func (r OwnRead) KeptIdleTime() bool { return !r.KeptAccess.IsZero() }

// Explains reports whether a key's last access, according to a later idle time, may be this read or an earlier access.
func (r OwnRead) Explains(access time.Time) bool {
	// Rounding and a slow reply can make an access after the read appear this early.
	earliest := r.At.Add(-2 * IdleGrain)
	wasIdle := r.KeptIdleTime() && r.KeptAccess.Add(IdleGrain).Before(earliest)
	if wasIdle {
		return access.Before(earliest)
	}
	return !access.After(r.At.Add(IdleGrain)) // our read, or an access just before it, hides the next one
}

// OwnRead is our last read of the value.
func (s *Sample) OwnRead() OwnRead {
	read := OwnRead{At: s.ReadAt()}
	if s.keptIdleTime() {
		read.KeptAccess = s.TouchedAt()
	}
	return read
}

func (s *Sample) keptIdleTime() bool {
	return s.Touched != nil && s.Read != nil && s.Read.KeptIdleTimes
}
