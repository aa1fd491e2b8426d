package words

import (
	"cmp"
	"slices"
	"strings"

	"dlock/inspect"
	"dlock/ui/internal/text"
)

// cannotReadWord is the word for a deployment that may be working while dlock cannot read it.
const cannotReadWord text.Safe = "CANNOT READ"

// NoAnswer is the word for a deployment of which no node has been read yet.
func NoAnswer(t inspect.Target) text.Safe {
	if t.Unreadable() > 0 {
		return cannotReadWord
	}
	return "UNREACHABLE"
}

func denied(t inspect.Target) []inspect.NodeStatus {
	return slices.DeleteFunc(slices.Clone(t.Nodes), func(n inspect.NodeStatus) bool {
		return n.State != inspect.NodeDenied
	})
}

// cannotRead names the nodes that are reachable and reject dlock.
func cannotRead(t inspect.Target) text.Safe {
	if len(t.Nodes) == 1 {
		return "dlock cannot read this node"
	}
	return "dlock cannot read " + Listed(namesOf(denied(t)))
}

// refusalText is cannotRead with the first node's cause and its remedy; "" if no node
// rejects dlock.
func refusalText(t inspect.Target) text.Safe {
	nodes := denied(t)
	if len(nodes) == 0 {
		return ""
	}
	return Join("; ", Join(": ", cannotRead(t), cause(&nodes[0])), Remedy(t, &nodes[0]))
}

// refusalAction has only the remedy in its short form, since a server's error can fill several lines.
func refusalAction(t inspect.Target) Fact {
	nodes := denied(t)
	if len(nodes) == 0 {
		return Fact{}
	}
	return Fact{Text: refusalText(t), Short: cmp.Or(Remedy(t, &nodes[0]), "Press 2 for the server's error.")}
}

func cause(n *inspect.NodeStatus) text.Safe { return Prose(strings.TrimRight(n.Error, ". ")) }

// Remedy is what to do about a node that dlock cannot read, "" if its error does not tell.
func Remedy(t inspect.Target, n *inspect.NodeStatus) text.Safe {
	switch message := strings.ToLower(n.Error); {
	case strings.Contains(message, "auth"), strings.Contains(message, "wrongpass"):
		return "set DLOCK_PASSWORD, and --user if the server has user accounts"
	case !t.OnRedis():
		return ""
	case strings.Contains(message, "busy "):
		return "wait for the script, or stop it with SCRIPT KILL"
	case strings.Contains(message, "max number of clients"):
		return "close idle connections, or raise maxclients"
	case strings.Contains(message, "noperm"):
		return "grant this user SCAN and PTTL on the lock keys"
	}
	return ""
}
