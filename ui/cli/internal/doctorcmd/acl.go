package doctorcmd

import (
	"cmp"
	"context"
	"io"
	"slices"
	"strconv"
	"strings"

	"dlock/inspect/who"
	"dlock/lockcore/node"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/internal/text"
)

// aclRole is a role and the lines for redis-cli that make a user with the
// permissions it needs. inspect/testdata/acl.txt is generated from these, for the tests on servers.
// Each role begins with resetchannels, since Redis 6.2 allows all channels by default.
type aclRole struct {
	name  string
	lines []string
	// cluster are further lines for a Redis Cluster, none if it needs no more.
	cluster []string
	// risky lines are only in the manual, which says what they expose.
	risky []string
	// readsLocks says that the role gets [noTouchRule] where it applies.
	readsLocks bool
}

// The channels of keyspace notifications. A server permits PSUBSCRIBE only for exactly the patterns of a rule.
const (
	keyspaceChannels = "&__keyspace@0__:lock:*"
	keyeventChannels = "&__keyevent@0__:del &__keyevent@0__:expired &__keyevent@0__:evicted"
)

// inspecting are the rules that each add something to what SCAN and PTTL show.
var inspecting = []string{
	"+getrange",
	"+get",
	"+type",
	"+object|idletime",
	"+hlen +hgetall +hscan",
	"+mget",
	"+hmget",
	"+zcard +zrange",
	"+scard +smembers +sscan",
	"+llen +lrange",
	"+memory|usage",
	"+pubsub|numsub +pubsub|shardnumsub",
	"+script|exists",
	"+time",
	"+role",
	"+info",
	"+client|setname",
	// SUBSCRIBE makes the server apply its pub/sub buffer limit to the tracking connection.
	"+client|tracking +wait +subscribe +unsubscribe &__redis__:invalidate",
	"+psubscribe +punsubscribe " + keyspaceChannels + " " + keyeventChannels,
	"+select",
}

// setUser returns a line for each of the rules.
func setUser(user string, rules ...string) (lines []string) {
	for _, rule := range rules {
		lines = append(lines, "ACL SETUSER "+user+" "+rule)
	}
	return lines
}

func acls() []aclRole {
	return []aclRole{
		{
			name:       "look",
			readsLocks: true,
			lines: setUser("dlock-look",
				append([]string{"reset resetchannels on >PASSWORD ~lock:* +scan +pttl"}, inspecting...)...),
			cluster: setUser("dlock-look", "+cluster|slots", "+cluster|nodes", "+asking"),
			risky:   setUser("dlock-look", "+config|get"),
		},
		{
			name:       "release",
			readsLocks: true,
			lines: []string{
				// The categories grant HPTTL where it exists. Servers before Redis 7.4 reject a rule that names it.
				"ACL SETUSER dlock-release reset resetchannels on >PASSWORD ~lock:* &lock:wake:* +@hash -@write +select +scan +eval +evalsha +get +getrange " +
					"+set +del +exists +type +pttl +object|idletime +hget +hdel +zcard +zrange +zrem +time +publish +watch +multi +exec",
				"ACL SETUSER dlock-release +hlen +hgetall +hscan +hmget +mget +scard +smembers +sscan +sismember +zscore +zrevrange " +
					"+llen +lrange +lindex +lpos",
				"ACL SETUSER dlock-release +hset +srem +zadd +lpush +lpop +rpoplpush +incr +decrby +pexpire +pexpireat",
				"ACL SETUSER dlock-release ~lock-signal:* ~redisson_lock_queue:* ~redisson_lock_timeout:* ~*:rwlock_timeout:* &redisson_* &mutex-channel*",
			},
			cluster: []string{
				"ACL SETUSER dlock-release +cluster|slots",
				"ACL SETUSER dlock-release +cluster|nodes",
				"ACL SETUSER dlock-release +asking",
			},
		},
		{
			name: "lock",
			lines: []string{"ACL SETUSER dlock-lock reset resetchannels on >PASSWORD ~lock:* " +
				"&lock:wake:* +select +eval +evalsha +get +set +del +exists +type +pttl +pexpire " +
				"+hget +hgetall +hset +hdel +zadd +zrange +zrank +zrem +time +publish +subscribe +unsubscribe +ping +getrange +scan",
				"ACL SETUSER dlock-lock +info", "ACL SETUSER dlock-lock +wait", "ACL SETUSER dlock-lock +client|tracking"},
			cluster: []string{"ACL SETUSER dlock-lock +cluster|slots", "ACL SETUSER dlock-lock +asking"},
		},
		{
			name:       "who",
			readsLocks: true,
			lines: setUser("dlock-who", "reset resetchannels on >PASSWORD ~lock:* +scan +pttl "+who.Permissions,
				strings.Join(inspecting, " ")),
			cluster: []string{
				"ACL SETUSER dlock-who +cluster|slots",
				"ACL SETUSER dlock-who +cluster|nodes",
				"ACL SETUSER dlock-who +asking",
			},
		},
		{
			name: "sentinel",
			lines: setUser("dlock-sentinel",
				"reset resetchannels on >PASSWORD +sentinel|get-master-addr-by-name +sentinel|master",
				"&* +sentinel|sentinels +sentinel|replicas +subscribe +unsubscribe +ping"),
		},
	}
}

func aclRoles() []string {
	var names []string
	for _, r := range acls() {
		names = append(names, r.name)
	}
	return names
}

// printACL prints a role's lines. It needs no reachable node.
func printACL(ctx context.Context, f *cmdutil.Factory, name string) error {
	roles := acls()
	role := roles[slices.IndexFunc(roles, func(r aclRole) bool { return r.name == name })]
	lines := role.lines
	if len(role.cluster) > 0 && f.Settings.OnCluster() {
		lines = append(slices.Clone(lines), role.cluster...)
	}
	if role.readsLocks && needsNoTouchRule(ctx, f) {
		lines = slices.Concat(lines, setUser("dlock-"+role.name, noTouchRule))
	}

	glob := cmdutil.EscapeGlob(f.Settings.Prefix())
	db := "@" + strconv.Itoa(database(f)) + "__"
	patterns := strings.NewReplacer(
		"~lock:*", aclPattern("~"+glob+"*"),
		"&lock:wake:*", aclPattern("&"+glob+"wake:*"),
		keyspaceChannels, aclPattern("&__keyspace"+db+":"+channelEscaper.Replace(f.Settings.Prefix())+"*"),
		"@0__", db,
	)
	_, err := io.WriteString(f.Stdout, patterns.Replace(strings.Join(lines, "\n"))+"\n")
	return err
}

// channelEscaper escapes a prefix as the subscription does.
var channelEscaper = strings.NewReplacer(`\`, `\\`, "*", `\*`, "?", `\?`, "[", `\[`)

// database is the one that --db or else the first URL selects.
func database(f *cmdutil.Factory) int {
	for _, raw := range f.Settings.Nodes {
		if u, err := node.ParseURL(raw); err == nil && u.DB >= 0 {
			return cmp.Or(f.Settings.DB, u.DB)
		}
	}
	return f.Settings.DB
}

// aclPattern writes a pattern for redis-cli. Redis takes no blank and no zero byte in a
// pattern, so ? stands for these.
func aclPattern(pattern string) string {
	for _, b := range " \t\n\v\f\r\x00" {
		pattern = strings.ReplaceAll(pattern, string(b), "?")
	}
	return string(text.ForProgram(pattern))
}
