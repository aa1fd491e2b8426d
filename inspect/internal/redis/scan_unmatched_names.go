package redis

import "time"

// survey counts the names that do not match the globs, so that dlock can hint at locks that the user has not selected.
// Only some passes of a scan have a survey.
type survey struct {
	wanted bool
	last   time.Time // when the last pass with a survey began

	// These fields are reset for each pass.
	running  bool
	narrowed bool // a page had a MATCH pattern, so some names were not seen
	// givenUp says that a page had a MATCH pattern other than * and lockNames. The survey has then missed even names
	// that contain "lock", so its counts are incomplete.
	givenUp         bool
	inside, outside int // how many names were considered as locks (inside), and how many were ignored (outside)
	others          int // the names that match no glob but look like locks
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

// publishSurvey stores the survey's counts in the progress. keys is the size of the database.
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
		// Some pages had a MATCH pattern and the database's size is unknown, so the ignored names cannot be counted.
		s.Outside = 0
	} else if s.survey.narrowed {
		s.Outside = max(s.Outside, int(keys)-s.survey.inside)
	}
	if s.Unsurveyed {
		// Only the first pages were surveyed. Their count is not reported, since it would be taken for the whole
		// database's.
		s.Others = 0
	}
}
