package holder

import (
	"math/rand/v2"
	"strings"
	"testing"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/testdata/nametest"
)

func holdOf(e dialect.Entry) Hold {
	d, _ := dialect.Recognise(e)
	h := d.Holders[0]
	return Hold{Library: d.Library, Owner: inspect.Owner{Token: h.Token, Name: h.Owner, Host: h.Host, PID: h.PID}}
}

func ownerOf(value string) inspect.Owner { return holdOf(dialect.Text("lock:a", value)).Owner }

func TestNamesAreNotRandom(t *testing.T) {
	names := []string{
		"mailer", "scheduler", "paymentprocessor", "nightlybackup", "appserver01", "kafkaconsumer", "ImportWorker", "AWSBatchJobRunnerEU-3",
		"api-bcdfghjklm-xxkqz", "xqzvwkjq:4711", "xqzvwkjq-2:5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa", "山田太郎",
	}
	r := rand.New(rand.NewPCG(1, 2))
	for range 5000 {
		names = append(names, nametest.Holder(r))
	}
	for _, name := range names {
		h := holdOf(dialect.Text("lock:a", name))
		isOnlyUser := strings.HasPrefix(name, h.places()['o']+"@") // the host after it was read as a token
		if (h.reliablePlaces()['o'] != h.places()['o']) != isOnlyUser {
			t.Errorf("%q: the reliable name is %q", name, h.reliablePlaces()['o'])
		}
	}
}

func TestFewRandomTokensPassForNames(t *testing.T) {
	const tokens, letters = 2000, "abcdefghijklmnopqrstuvwxyz"
	// Some random letters do form words.
	for length, toleratedPercent := range map[int]int{5: 10, 6: 6, 8: 3, 10: 2, 16: 5, 20: 3, 32: 1} {
		for _, alphabet := range []string{letters, letters + "0123456789", "ABCDEFGHIJKLMNOPQRSTUVWXYZ"} {
			r := rand.New(rand.NewPCG(1, 2))
			token, passed := make([]byte, length), 0
			for range tokens {
				for i := range token {
					token[i] = alphabet[r.IntN(len(alphabet))]
				}
				o := ownerOf(string(token))
				if (Hold{Owner: o}).reliablePlaces()['o'] != "" {
					passed++
				}
			}
			t.Log(length, alphabet, passed*100.0/tokens)
			if passed*100 > toleratedPercent*tokens {
				t.Errorf("%d of %d tokens of %d from %s pass for names", passed, tokens, length, alphabet)
			}
		}
	}
}
