package zookeeper

import (
	"encoding/binary"
	"encoding/json"
	"path"
	"strconv"
	"strings"

	"dlock/inspect/dialect"
	"dlock/inspect/internal/ensemble"
	"dlock/inspect/internal/recipe"
)

// Programs that write their own lock nodes.
const (
	hadoop = "hadoop"
	hive   = "hive"
	kafka  = "kafka"

	hadoopLock = "ActiveStandbyElectorLock"
)

// NamingOf says what the name of a holder stands for. Hive's is the ID of a query.
func NamingOf(library string) dialect.Naming {
	if library == hive {
		return dialect.NamesNoProcess
	}
	return dialect.NamesProcess
}

// ownerOf names a node's client, and its host if the value has one.
func ownerOf(library string, value []byte) (owner, host string) {
	switch library {
	case kafka:
		if id, ok := brokerOf(value); ok {
			return "broker " + strconv.Itoa(id), ""
		}
	case hadoop:
		// A NameNode writes its name service, ID and host; a ResourceManager its cluster and ID.
		if fields := append(protoStrings(value), "", "", ""); fields[1] != "" {
			return ensemble.Owner([]byte(fields[1])), ensemble.Owner([]byte(fields[2]))
		}
	case hive:
		// QUERY_ID:TIME:MODE:QUERY:ADDRESS. The query is left out, since it may have secrets.
		fields := append(strings.SplitN(string(value), ":", 5), "", "", "", "")
		return ensemble.Owner([]byte(fields[0])), ensemble.Owner([]byte(fields[4]))
	}
	return ensemble.Owner(recipe.Printable(value)), ""
}

// brokerOf reads the value of Kafka's controller node.
func brokerOf(value []byte) (id int, ok bool) {
	var controller struct{ BrokerID *int }
	if json.Unmarshal(value, &controller) != nil || controller.BrokerID == nil {
		return 0, false
	}
	return *controller.BrokerID, true
}

// protoStrings returns the string fields 1, 2, … with which a protobuf message begins.
func protoStrings(message []byte) (fields []string) {
	const lengthDelimited = 2
	for len(message) > 0 && int(message[0]) == (len(fields)+1)<<3|lengthDelimited {
		size, n := binary.Uvarint(message[1:])
		if n <= 0 || size > uint64(len(message)-1-n) {
			break
		}
		message = message[1+n:]
		fields = append(fields, string(message[:size]))
		message = message[size:]
	}
	return fields
}

// ownRelease says how the lock's program frees it, "" if dlock knows no method.
func (l lock) ownRelease(persistent bool) string {
	switch node := l.holders[0].path; {
	case l.Library == kafka && persistent:
		return "A KRaft controller keeps this node during a migration. Delete " + node +
			" with zkCli.sh only to revert the migration, after stopping the KRaft controllers."
	case l.Library == kafka:
		return "To trigger a new controller election, restart that broker or delete " + node + " with zkCli.sh."
	case l.Library == hadoop:
		return "Use hdfs haadmin -failover, or stop the active ResourceManager."
	case l.Library == hive && persistent:
		return "LOCK TABLE or LOCK DATABASE acquired this lock. " +
			"Run UNLOCK for " + path.Base(path.Dir(node)) + " in Hive."
	case l.Library == hive:
		return "Cancel the holder's query in Hive. " +
			"If it has already finished, delete its node under " + path.Dir(node) + " with zkCli.sh."
	}
	return ""
}
