package judge

import (
	"time"

	"dlock/inspect/evidence"
)

// fakeMemory gives the same answers about every hold. A test may change them until the first poll.
type fakeMemory struct {
	NoMemory
	own, word, young, renewed time.Time
	hung                      time.Time
	period                    time.Duration
	groups                    Groups
	// These two may depend on the stage's clock, and may be nil.
	report  func() Report
	leaders func() []Leadership
}

func (m *fakeMemory) Since(ID, string, evidence.Expiry, time.Time) (own, word time.Time) {
	return m.own, m.word
}

func (m *fakeMemory) RenewedBefore(ID, string, evidence.Expiry) (time.Time, time.Duration) {
	return m.renewed, m.period
}

func (m *fakeMemory) YoungSince(ID, string) time.Time { return m.young }
func (m *fakeMemory) HungAt(ID, string) time.Time     { return m.hung }
func (m *fakeMemory) Groups() Groups                  { return m.groups }

func (m *fakeMemory) Reported(ID, string, evidence.Expiry, time.Time) Report {
	if m.report == nil {
		return Report{}
	}
	return m.report()
}

func (m *fakeMemory) Leaders() []Leadership {
	if m.leaders == nil {
		return nil
	}
	return m.leaders()
}
