package document

import "dlock/ui/internal/holder"

// HolderAnswer is what the holder command said before a release.
type HolderAnswer struct {
	State holder.State `json:"state"`
	Said  *string      `json:"said"`
	At    timestamp    `json:"at"`
}

// HolderAnswerOf returns nil if the command was not asked.
func HolderAnswerOf(a holder.Answer) *HolderAnswer {
	if a.State == "" {
		return nil
	}
	return &HolderAnswer{a.State, Text(a.Said), timestamp(a.At)}
}
