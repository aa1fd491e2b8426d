package redis

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"dlock/inspect/dialect"
)

func TestOnlyTheNamesOfJobsAreRare(t *testing.T) {
	jobs := strings.Fields("billing_run invoices app:cron:billing app:cron:reports s3_upload :1:send_reminders NightlyReport cache_warmup_job")
	names := slices.Concat(jobs, strings.Fields("slack_webhook stripe_key stripeKey STRIPEKEY jwt_secret github:token backup_password sync_api deploySalt "+
		"session_job instance_id last_run cache:home config:tenant deployed_commit report:7 order_4711 cart:guest mine:data"))
	random := rand.New(rand.NewPCG(1, 2))
	for n := range 1000 {
		user := randomWord(random)
		names = append(names, "visitor:"+user, user+":karma", "app:"+user+":basket", fmt.Sprint("cart:", n))
	}
	slices.Sort(jobs)
	for range 5 {
		random.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
		s := newSiblingCounter()
		for _, name := range names {
			s.add(name, &dialect.Libraries{Data: []string{"mine:*"}})
		}
		got := slices.Sorted(slices.Values(s.rareNames()))
		if !slices.Equal(got, jobs) || len(s.counts) > 200 {
			t.Errorf("%q, with %d patterns", got, len(s.counts))
		}
	}
}

func TestUnrelatedNamesDoNotCrowdOutAJob(t *testing.T) {
	s, random := newSiblingCounter(), rand.New(rand.NewPCG(1, 2))
	for range maxRareNames + 1000 {
		s.add(randomWord(random)+"_"+randomWord(random), &dialect.Libraries{})
	}
	s.add("weekly_run", &dialect.Libraries{})
	if len(s.others) != maxRareNames || !slices.Contains(s.rareNames()[:maxIsolatedReads], "weekly_run") {
		t.Errorf("%d names, beginning with %q", len(s.others), s.rareNames()[:maxIsolatedReads])
	}
}

func randomWord(random *rand.Rand) string {
	word := make([]byte, 8)
	for i := range word {
		word[i] = 'a' + byte(random.IntN(26))
	}
	return string(word)
}
