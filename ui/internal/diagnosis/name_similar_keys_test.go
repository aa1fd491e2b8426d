package diagnosis

import (
	"slices"
	"strconv"
	"testing"

	"dlock/inspect"
)

func TestKeysThatAreNamedLikeLocksOutrankShorterOnes(t *testing.T) {
	r := Ranking{Name: "4816"}
	for i := range 2 * MostSimilar {
		r.Add("c:4816:" + strconv.Itoa(i))
	}
	for _, key := range []string{"lock:48160", "forum:production:lock.render.4816", "c:48161", "lock:48160", "4816"} {
		r.Add(key)
	}
	got := r.Keys()
	want := []string{"forum:production:lock.render.4816", "lock:48160", "c:4816:0", "c:4816:1"}
	if len(got) != MostSimilar || !slices.Equal(got[:len(want)], want) {
		t.Errorf("got %q", got)
	}
}

func TestAMatchHidesNoOtherKeyWithItsName(t *testing.T) {
	healthy := assessment{Conclusion: inspect.SeemsHealthy, Age: young}
	dead := assessment{Status: blocking, Conclusion: inspect.SeemsAbandoned, Demand: wanted}
	const cached, flag = "cache:order:4", "shop:mutex.order:4"
	isRecord := func(s *scene) {
		s.Locks[0].State = inspect.Held
		s.Locks[0].Flags = []inspect.Flag{inspect.Data}
	}
	for name, c := range map[string]struct {
		match   assessment
		scanned []string
		change  func(*scene)
		want    []string
	}{
		"healthy":   {match: healthy, scanned: []string{cached, flag}, want: []string{flag + ", " + cached, "dlock why " + flag}},
		"only data": {match: healthy, scanned: []string{cached}, want: []string{cached, "!dlock why"}},
		"a problem": {match: dead, scanned: []string{cached, flag}, want: []string{flag, "!" + cached, "!dlock why"}},
		"a record":  {match: healthy, scanned: []string{cached, flag}, change: isRecord, want: []string{flag, "!" + cached, "!dlock why"}},
		"no other":  {match: healthy, want: []string{"!that name"}},
	} {
		t.Run(name, func(t *testing.T) {
			s := surveyByName(c.match, func(s *scene, r *Run) {
				r.Similar = append(c.scanned, "lock:order:4", "lock:order:42")
				if c.change != nil {
					c.change(s)
				}
			})
			wantIn(t, flat(s.OtherKeys(s.writer())), append(c.want, "!lock:order:4")...)
		})
	}
}
