package cli

import (
	"encoding/json"
	"strconv"
	"strings"
	"testing"
	"time"

	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/internal/who"
)

func TestWhyAnswersForANameWithoutItsPrefix(t *testing.T) {
	in := newClientSite(t)
	const key = "shop:lock:order:4"
	in.abandon(key, 3)
	in.abandon("shop:lock:order:42", 0)
	in.admin.Set(t.Context(), "order:4:id", uniqueToken, 0)
	isFlagged := func(r who.Report) bool {
		l := cmdutil.LocksByKey(r.Polling.Last.Locks)[key]
		return l != nil && l.Status().Problem()
	}
	in.evidence = []awaited{isFlagged, keyPolled("shop:lock:order:42")}

	one := in.why("There is no key order:4. One lock", "order:4", "--for", "1s")
	wantCode(t, one, exit.Trouble)
	wantOnEitherStream(t, one, "dlock release "+key+" ", "!order:42", "!no command")
	several := in.why("2 locks have that name", "order", "--for", "1s")
	wantOnEitherStream(t, several, "BLOCKING", "shop:lock:order:42", "!dlock release")

	written := in.why(key, "order:4", "--for", "1s", "-o", "json").out
	wantJSON(t, "why", written)
	var doc struct{ Verdicts, Matches []struct{ Key string } }
	err := json.Unmarshal([]byte(written), &doc)
	if err != nil || doc.Verdicts[0].Key != "order:4" || len(doc.Matches) != 1 || doc.Matches[0].Key != key {
		t.Errorf("%v: %s", err, written)
	}
}

func TestOnlyReadingCommandsOnATerminalFollowAName(t *testing.T) {
	in := newClientSite(t)
	token := in.abandon("shop:lock:order:4", 0)
	in.abandon("shop:lock:order:42", 0)
	in.abandon("session:order:4", 0)
	run := func(isTerminal bool, args ...string) ending {
		var out, errs strings.Builder
		p := newProgram(nil, strings.NewReader(""), &out, &errs)
		p.Terminal = func(any) (int, bool) { return 200, isTerminal }
		code := p.main(t.Context(), append(args, "--node", in.server.URL(), "--timeout", "10s"))
		e := ending{code: code, out: out.String(), err: errs.String()}
		wantCode(t, e, exit.NotThere)
		return e
	}
	run(true, "release", "order:4", "--token", token, "--audit", "none")
	wantOnEitherStream(t, run(true, "get", "order:4"), "shop:lock:order:4 exists", "HELD", "!order:42", "!session:")
	wantOnEitherStream(t, run(true, "get", "order"), "shop:lock:order:4 is HELD", "shop:lock:order:42 is HELD")
	value := in.abandon("shop:nightly.report", 0)
	wantOnEitherStream(t, run(true, "get", "nightly.report"), "shop:nightly.report exists", "!"+value)
	secret := in.abandon("vault:lease:db", 0)
	wantOnEitherStream(t, run(true, "get", "db"), "vault:lease:db exists", "!"+secret)
	wantOnEitherStream(t, run(false, "get", "order:4"), "!shop:")
}

func TestWhyFindsAnUntriedLockByItsNameButNoData(t *testing.T) {
	in := newClientSite(t)
	const key = "billing:invoice:42"
	token := in.abandon(key, 0)
	in.admin.Set(t.Context(), key+":id", uniqueToken, 0)
	for i := range 30 { // so that it is not isolated
		in.abandon("billing:invoice:"+strconv.Itoa(100+i), 0)
	}
	one := in.why("There is no key invoice:42. One lock", "invoice:42", "--for", "1s")
	wantCode(t, one, exit.OK)
	wantOnEitherStream(t, one, key+" is held", "!"+token, "!"+key+":id")

	secret := in.abandon("session:user:7", 0)
	in.admin.Set(t.Context(), "greeting:user:7", "hello", time.Hour)
	in.admin.Set(t.Context(), "visits:user:7", "12", time.Hour)
	data := in.why("user:7 does not exist", "user:7", "--for", "1s")
	wantOnEitherStream(t, data, "!"+secret, "!hello", "!dlock release")
}
