package shared

import (
	"io"

	"dlock/inspect"
	"dlock/ui/internal/document"
)

// Part is what an exporter may serve of one deployment's snapshot.
type Part struct{ part document.Part }

// PartOf is for a reader who has not logged in.
func PartOf(deployment string, s inspect.Snapshot) Part {
	return Part{document.Part{Deployment: deployment, Snapshot: s.WithoutGuessableHashes().WithMaskedNames()}}
}

// PartAfterLogin is for a reader who knows the exporter's password, and so gets what a list shows.
func PartAfterLogin(deployment string, s inspect.Snapshot) Part {
	return Part{document.Part{Deployment: deployment, Snapshot: s.WithoutGuessableHashes()}}
}

// Document returns the masked snapshot.
func (p Part) Document() document.Part { return p.part }

// Write writes the parts as ls -o json does.
func Write(w io.Writer, parts []Part) error {
	if len(parts) == 1 {
		return document.WriteSnapshot(w, parts[0].part.Snapshot)
	}
	var documents []document.Part
	for _, p := range parts {
		documents = append(documents, p.part)
	}
	return document.WriteParts(w, documents)
}
