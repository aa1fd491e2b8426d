package releasecmd

import (
	"slices"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/release/policy"
	"dlock/ui/internal/cmdline"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// The complete commands that release a key which was kept.

// adviseOnRefusal is "" if only --force can release the key. Data gets no command that works without a terminal.
func (r *releaser) adviseOnRefusal(a *attempt, condition text.Safe) text.Safe {
	l := a.Before
	switch {
	case isPossibleStringLock(a):
		return r.adviseByValue(a, condition)
	case policy.For(l, a.Token, policy.AtPrompt) == policy.Refuse:
		return ""
	}
	return condition + ", run this on a terminal: " + r.command([]string{l.ID.Key})
}

func isPossibleStringLock(a *attempt) bool {
	return isString(a) && !a.Before.Has(inspect.Data) && !a.Before.StoresRecord()
}

// isString reports whether an attempt's token is the value of a Redis key.
func isString(a *attempt) bool {
	hasValue := func(c inspect.Copy) bool { return c.Type == "string" && c.Stores(a.Token) }
	return a.Before.OnRedis() && slices.ContainsFunc(a.Before.Copies, hasValue)
}

// adviseByValue has the command that compares only the token. No prompt precedes that, so it shows a string's value.
func (r *releaser) adviseByValue(a *attempt, condition text.Safe) text.Safe {
	key := a.Before.ID.Key
	more := []string{"--yes"}
	if policy.For(a.Before, a.Token, policy.ByToken) == policy.Refuse {
		more = append(more, "--force")
	}
	if r.hasToken { // the user knows the value, or has chosen not to see it
		return condition + ", run: " + r.command([]string{key}, more...)
	}

	token := a.Token
	if isString(a) {
		token = a.Before.StoredToken(token)
		entry := dialect.RawEntry{Item: dialect.Item{Value: token}}
		shown := words.RawEntry(&dialect.Raw{Key: key, Type: "string"}, entry, r.f.Settings.Secrets().Redact)
		if token == "" {
			shown = "an empty string"
		} else if string(shown) != token {
			token = dialect.Mask(token)
		}
		condition = text.Argument(key) + " stores " + shown + "; " + condition
	}
	return condition + ", run: " + r.command([]string{key}, append(cmdline.TokenOption(token), more...)...)
}

// adviseOnLostComparisons is for the keys that --force has kept although they still have their value. A waiter's write
// looks like a new hold with that value.
func (r *releaser) adviseOnLostComparisons(attempts []attempt) {
	if r.consent != forced || r.valueOnly || r.conditions().NeedsSameHold() || r.ifNoExpiry {
		return
	}
	for i := range attempts {
		a := &attempts[i]
		if a.Superseded() {
			a.Advice = r.adviseByValue(a, "to release any holder with this value, even a new one")
		}
	}
}

// adviseOnCollections is for a key that has no holder to release unless it is read for --force.
func (o options) adviseOnCollections(attempts []attempt) {
	if o.consent == forced || o.isList() {
		return
	}
	for i := range attempts {
		a := &attempts[i]
		switch {
		case a.Outcome != inspect.OutRefused || a.Advice != "":
		case o.hasToken && slices.Contains(policy.PerNodeTokens(a.Before), o.token):
			a.Advice = "if its holder has stopped, run this with each node's token: " + o.withForce(a.Before.ID.Key)
		case !o.hasToken && policy.NeedsForce(a.Before):
			a.Advice = "if it is a lock and all its holders have stopped, run: " + o.withForce(a.Before.ID.Key)
		}
	}
}

// withForce is the typed command for one key, with --force.
func (o options) withForce(key string) text.Safe {
	o.kept = slices.DeleteFunc(slices.Clone(o.kept), func(word string) bool { return word == "--watch" })
	if o.valueOnly {
		return o.command([]string{key}, "--force", "--yes")
	}
	return o.command([]string{key}, "--force")
}

func (o options) adviseWhy(key string) text.Safe {
	return "to see what it stores, run: " + cmdline.Command("why", []string{key}, o.connection...)
}
