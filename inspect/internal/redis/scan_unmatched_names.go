package redis

import "time"

// survey counts the names that do not match the globs, in some passes of a scan.
type survey struct {
	wanted bool
	last   time.Time // when the last pass with a survey began

	// Of this pass.
	running         bool
	narrowed        bool // the server has left out some names
	givenUp         bool // it has left out names that contain the word lock
	inside, outside int
	others          int // the names outside that look like locks
}

func (s *survey) begin(now time.Time) {
	*s = survey{wanted: s.wanted, last: s.last}
	s.running = s.wanted && now.Sub(s.last) >= surveyEvery
}

// recordPattern records what the pattern of a page hides from the survey.
func (s *survey) recordPattern(pattern string) {
	s.narrowed = s.narrowed || pattern != allNames
	s.givenUp = s.givenUp || pattern != allNames && pattern != lockNames
}

// publishSurvey reports the counts of a pass over so many keys.
func (s *scanState) publishSurvey(keys int64) {
	if s.discover {
		s.Outside = s.survey.outside
	}
	if !s.survey.running {
		return
	}
	s.survey.last = s.started
	s.Others = s.survey.others
	s.Outside = s.survey.outside
	s.Unsurveyed = s.survey.givenUp
	if s.survey.narrowed && keys <= 0 {
		s.Outside = 0 // only the first pages had all names, and the total is unknown
	} else if s.survey.narrowed {
		s.Outside = max(s.Outside, int(keys)-s.survey.inside)
	}
	if s.Unsurveyed {
		s.Others = 0 // a count from the first pages would pass for the whole
	}
}
