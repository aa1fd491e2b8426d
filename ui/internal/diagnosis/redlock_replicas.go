package diagnosis

import (
	"dlock/inspect"
	"dlock/ui/internal/text"
)

// PrimaryAlone is the gap for a user who has given one primary and its replicas as the nodes, probably copied from an
// application's settings. dlock reads several nodes as a Redlock, and replicas do not vote, so no lock has a quorum.
// The gap's step repeats the command for the primary alone. The gap is zero for any other list of nodes.
func (s *Survey) PrimaryAlone(w Writer) Gap {
	var primaries []int
	hasReplica := false
	for i, n := range s.Target.Nodes {
		hasReplica = hasReplica || n.State == inspect.NodeReplica
		if n.State == inspect.NodeUp {
			primaries = append(primaries, i)
		}
	}
	isPrimaryWithReplicas := s.Target.Topology == inspect.Redlock && hasReplica && len(primaries) == 1
	if !isPrimaryWithReplicas || s.NodeOptions == nil {
		return Gap{}
	}

	w.Access.Options = s.NodeOptions(primaries[0])
	commands := w.command("why", s.Globs)
	if len(s.Keys) > 0 {
		commands = w.Why(s.Keys[0])
	}
	name := text.Name(s.Target.Nodes[primaries[0]].Name)
	return Gap{
		What: "the locks of clients that use only the primary, " + name,
		Step: Step{
			Advice:   "dlock reads several nodes as one Redlock.",
			Lead:     "If your clients use only the primary, " + name + ", check its locks with:",
			Commands: commands,
		},
	}
}
