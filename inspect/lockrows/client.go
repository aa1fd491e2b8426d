package lockrows

import (
	"net"
	"strings"
)

// Client is how the server's own command-line client reaches it.
type Client struct {
	// Addr is as the store describes it: hosts with their ports, or a socket, and then the database.
	Addr string
	User string // may be ""
	// Tunnelled says that Addr is as seen from another host.
	Tunnelled bool
}

const hostsAndDatabase pattern = `(?s)^(.*?:[0-9]+)(?:/(.*))?$`

// Command is the program and the arguments that run the row's UPDATE, which comes last. It has no password.
func (r *Result) Command(c Client, row Row) []string {
	var hosts, ports []string
	database := r.Database
	parts := hostsAndDatabase.regexp().FindStringSubmatch(c.Addr)
	if parts != nil {
		for addr := range strings.SplitSeq(parts[1], ",") {
			host, port, _ := net.SplitHostPort(addr)
			hosts = append(hosts, host)
			ports = append(ports, port)
		}
		database = parts[2] // a pooler may have another name for it than the server
	}
	host := strings.Join(hosts, ",")
	port := strings.Join(ports, ",")

	args := []string{"mysql"}
	option := func(name, value string) {
		if value != "" {
			args = append(args, name, value)
		}
	}

	if r.Syntax == PostgreSQL {
		args[0] = "psql"
		option("-h", host)
		option("-p", port)
		option("-U", c.User)
		if database == "" && !strings.ContainsAny(r.Database, "=:") { // psql would take such a name for connection settings
			database = r.Database
		}
		option("-d", database)
		return append(args, "-c", row.Update)
	}

	if r.IsMariaDB {
		args[0] = "mariadb"
	}
	option("-h", host)
	option("-P", port)
	switch host {
	case "":
		option("-S", strings.TrimSuffix(c.Addr, "/"+database))
	case "localhost": // the client would use its default socket, whatever the port
		args = append(args, "--protocol", "tcp")
	}
	option("-u", c.User)
	if strings.ContainsFunc(row.Update, func(r rune) bool { return r > '~' }) {
		args = append(args, "--default-character-set", "utf8mb4")
	}
	return append(args, "-p", "-e", row.Update)
}
