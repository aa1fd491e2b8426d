package node

import (
	"strings"
	"testing"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
)

// These are the replies of several server versions when a script fails. A user needs the error's code and text, but not
// where the script failed.
func TestErrorsOfScripts(t *testing.T) {
	const (
		trace = " script: 8eb052f979563f9cec0368d3c88ae02464ed9039, on @user_script:43."
		short = " script: on @user_script:32."                                                                     // Valkey 9.1
		frame = "ERR Error running script (call to f_8eb052f979563f9cec0368d3c88ae02464ed9039): @user_script:43: " // Redis 6.2
	)
	for _, c := range []struct {
		message, want string
		kind          Kind
	}{
		// Of redis.call.
		{"OOM command not allowed when used memory > 'maxmemory'." + trace, "OOM command not allowed when used memory > 'maxmemory'", NotServing},
		{"OOM command not allowed when used memory > 'maxmemory'." + short, "OOM command not allowed when used memory > 'maxmemory'", NotServing},
		{"OOM command not allowed when used memory > 'maxmemory'. script: on @user_script:32",
			"OOM command not allowed when used memory > 'maxmemory'", NotServing},
		{frame + "@user_script: 43: -OOM command not allowed when used memory > 'maxmemory'.",
			"OOM command not allowed when used memory > 'maxmemory'", NotServing},
		// through pcall of Lua
		{"ERR @user_script: 43: -OOM command not allowed when used memory > 'maxmemory'.",
			"OOM command not allowed when used memory > 'maxmemory'", NotServing},
		{"READONLY You can't write against a read only replica." + trace, "READONLY You can't write against a read only replica", Replica},
		{"READONLY You can't write against a read only replica." + short, "READONLY You can't write against a read only replica", Replica},
		{frame + "@user_script: 43: -READONLY You can't write against a read only replica.", "READONLY You can't write against a read only replica", Replica},
		{"NOREPLICAS Not enough good replicas to write." + trace, "NOREPLICAS Not enough good replicas to write", NotServing},
		{"NOREPLICAS Not enough good replicas to write." + short, "NOREPLICAS Not enough good replicas to write", NotServing},
		{"WRONGTYPE Operation against a key holding the wrong kind of value" + trace,
			"WRONGTYPE Operation against a key holding the wrong kind of value", WrongType},
		{"WRONGTYPE Operation against a key holding the wrong kind of value" + short,
			"WRONGTYPE Operation against a key holding the wrong kind of value", WrongType},
		{frame + "WRONGTYPE Operation against a key holding the wrong kind of value",
			"WRONGTYPE Operation against a key holding the wrong kind of value", WrongType},
		// embedded
		{"ERR user_script:WRONGTYPE Operation against a key holding the wrong kind of value",
			"WRONGTYPE Operation against a key holding the wrong kind of value", WrongType},
		{"ERR The user executing the script can't run this command or subcommand" + trace,
			"ERR The user executing the script can't run this command or subcommand", Forbidden},
		{"ERR The user executing the script can't access at least one of the keys mentioned in the command arguments" + trace,
			"ERR The user executing the script can't access at least one of the keys mentioned in the command arguments", Forbidden},
		{frame + "@user_script: 43: The user executing the script can't run this command or subcommand",
			"The user executing the script can't run this command or subcommand", Forbidden},
		// Redis 8.8
		{"ERR ACL failure in script: User u has no permissions to run the 'del' command" + trace,
			"ERR ACL failure in script: User u has no permissions to run the 'del' command", Forbidden},
		{"ERR ACL failure in script: User u has no permissions to run the 'del' command" + short,
			"ERR ACL failure in script: User u has no permissions to run the 'del' command", Forbidden},
		{"ERR ACL failure in script: No permissions to access a key" + short, "ERR ACL failure in script: No permissions to access a key", Forbidden},
		{"ERR Unknown Redis command called from script" + trace, "ERR Unknown Redis command called from script", Refused},
		{"ERR Unknown command called from script" + short, "ERR Unknown command called from script", Refused},
		{frame + "@user_script: 43: Unknown Redis command called from Lua script", "Unknown Redis command called from Lua script", Refused},
		// Of redis.error_reply, which servers pass on as it is.
		{"ERR my words", "ERR my words", Refused},
		{"OOM my words", "OOM my words", NotServing},
		// Of Lua itself.
		{"ERR user_script:1: attempt to index local 'a' (a nil value)" + trace, "attempt to index local 'a' (a nil value)", Refused},
		{"ERR user_script:1: attempt to index local 'a' (a nil value)" + short, "attempt to index local 'a' (a nil value)", Refused},
		// These only resemble the error of a script.
		{"ERR the script: 8eb0, on @user_script:43. and something after that", "ERR the script: 8eb0, on @user_script:43. and something after that", Refused},
		{"ERR no user_script:OOM", "ERR no user_script:OOM", Refused},
	} {
		if got := Explain(reply(c.message)); got != c.want {
			t.Errorf("%q is explained as %q", c.message, got)
		}
		if got := Classify(reply(c.message)); got != c.kind {
			t.Errorf("%q is %d, want %d", c.message, got, c.kind)
		}
	}
}

// CI runs this test with several servers, so that a new wording of the errors is noticed.
func TestServersWordErrorsOfScripts(t *testing.T) {
	l := labtest.Start(t, lab.Config{Nodes: 1, Kind: lab.Process})
	c := labtest.Client(t, l.Nodes()[0])
	do := func(args ...any) {
		t.Helper()
		if err := c.Do(t.Context(), args...).Err(); err != nil {
			t.Fatal(err)
		}
	}
	do("rpush", "list", "x")
	do("config", "set", "maxmemory", "1")
	n, err := Open(l.URLs()[0], Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer n.Close()
	want := func(script, words string, kind Kind) {
		t.Helper()
		err := n.Client().Eval(t.Context(), script, nil).Err()
		if Explain(err) != words || Classify(err) != kind {
			t.Errorf("%s: %v is explained as %q and is %d", script, err, Explain(err), Classify(err))
		}
	}
	want("return redis.call('SET', 'x', 'y')", "OOM command not allowed when used memory > 'maxmemory'", NotServing)
	want("return redis.call('GET', 'list')", "WRONGTYPE Operation against a key holding the wrong kind of value", WrongType)
	want("return redis.error_reply('ERR my words')", "ERR my words", Refused)
	want("error('my words')", "my words", Refused)

	do("config", "set", "maxmemory", "0")
	do("acl", "setuser", "default", "-set", "resetkeys", "~mine")
	for _, script := range []string{"return redis.call('SET', 'mine', 'y')", "return redis.call('GET', 'other')"} {
		err := n.Client().Eval(t.Context(), script, nil).Err()
		if Classify(err) != Forbidden || strings.Contains(Explain(err), "user_script") {
			t.Errorf("%s: %v is explained as %q and is %d", script, err, Explain(err), Classify(err))
		}
	}
}
