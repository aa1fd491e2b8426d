package diagnosis

import (
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/judge"
	"dlock/ui/internal/diagnosis/diagnosistest"
)

func TestNoUseByClientsRemovesTheWarningOfData(t *testing.T) {
	const warning = "make sure in the code that this is a lock"
	const record = `{"id":42,"balance":714}`
	abandoned := assessment{Status: blocking, Conclusion: inspect.SeemsAbandoned}
	amongReleased := abandoned
	amongReleased.Usual = usual
	for name, c := range map[string]struct {
		value string
		assessment
		inOverview string
		hasContent bool
	}{
		"a record that clients try":     {record, abandoned, "!dlock release", true},
		"a record beside released keys": {record, amongReleased, "!dlock release", true},
		"a token that clients try":      {diagnosistest.Token, abandoned, warning, false},
		"a token beside released keys":  {diagnosistest.Token, amongReleased, warning, false},
		"a number beside released keys": {"714", amongReleased, warning, true},
		"a split key":                   {record, assessment{Status: split, Conclusion: judge.SeemsFaulty}, "!dlock release", true},
	} {
		t.Run(name, func(t *testing.T) {
			s := diagnosistest.New()
			l := s.Add("wallet:42", c.assessment)
			l.Flags = possibleLock
			l.Owners[0].Token = c.value
			l.Copies[0].Token = c.value
			*l = *l.WithTraceResult(inspect.TraceResult{Waiters: []inspect.TracedClient{{Certain: true, Count: 1}}}).WithTokenCheck()

			all := surveyOf(s, 14*time.Second)
			wantIn(t, flat(all.writer().Explain(*all.Problems[0]).Steps...), c.inOverview)
			one := surveyOf(s, 14*time.Second, asking("wallet:42"))
			wantIn(t, flat(one.writer().Explain(*one.Asked).Steps...), "dlock release", warning)
			if one.Asked.hasUnknownFormat(false) != c.hasContent {
				t.Errorf("the content is shown: %v", !c.hasContent)
			}
		})
	}
}

func TestAnOverviewReadsOnlyAHarmlessValueOfItsBlockingLock(t *testing.T) {
	for value, want := range map[string]bool{"": true, "1": true, `{"id":42,"balance":714}`: false, dialect.Mask("hunter2"): false} {
		s := diagnosistest.New()
		l := s.Add("UserCache~lock", assessment{Status: blocking, Conclusion: inspect.SeemsStuck, Demand: wanted})
		l.Flags = possibleLock
		l.Expiry = inspect.Expiry{Never: true}
		l.Owners[0].Token = value
		l.Copies[0].Token = value
		*l = *l.WithTraceResult(inspect.TraceResult{Waiters: []inspect.TracedClient{{Certain: true, Count: 1}}})

		wasRead := false
		failToRead := func(dialect.RawRequest) *inspect.Lock {
			wasRead = true
			return nil
		}
		all := surveyOf(s, 14*time.Second)
		all.ReadStored("", failToRead, nil)
		if wasRead != want {
			t.Errorf("%q was read: %v", value, wasRead)
		}
		wantIn(t, flat(all.writer().Explain(*all.Problems[0]).Steps...), "dlock why", "!dlock release")
	}
}
