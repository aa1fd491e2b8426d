package whycmd

import (
	"slices"

	"dlock/ui/internal/words"
)

// joinedDocument has the answers about both databases, the more important one first in each list.
func (d *databaseSearch) joinedDocument() jsonAnswer {
	first, second := d.documents[0], d.documents[1]
	if d.answers[1].Outranks() {
		return joinDocuments(second, first)
	}
	doc := joinDocuments(first, second)
	doc.Head = second.Head // the end of the run
	allClear := d.answers[1].AllClear(words.Voice{})
	if doc.Given != nil && allClear != "" { // without a KEY it is in the summary
		doc.Notes = append(doc.Notes, allClear)
	}
	return doc
}

// joinDocuments keeps the verdicts of doc alone, since other has no problem.
func joinDocuments(doc, other jsonAnswer) jsonAnswer {
	doc.Databases = slices.Sorted(slices.Values([]int{doc.DB, other.DB}))
	doc.Complete = doc.Complete && other.Complete
	doc.ElapsedMS += other.ElapsedMS
	doc.TracedMS += other.TracedMS
	doc.Checked += other.Checked
	if doc.Summary != "" {
		doc.Summary = words.Join(" ", doc.Summary, other.Summary)
	}

	doc.Suspects = append(doc.Suspects, other.Suspects...)
	doc.StillHeld = append(doc.StillHeld, other.StillHeld...)
	doc.NotSeen = append(doc.NotSeen, other.NotSeen...)
	doc.Keys = append(doc.Keys, other.Keys...)
	doc.Truncated = doc.Truncated || other.Truncated
	for _, note := range other.Notes {
		if !slices.Contains(doc.Notes, note) { // most are about the servers
			doc.Notes = append(doc.Notes, note)
		}
	}
	return doc
}

// setDatabase gives each entry that a joined document can have its database.
func (doc *jsonAnswer) setDatabase(db int) {
	doc.DB = db
	doc.Databases = []int{db}
	for _, verdicts := range [][]jsonVerdict{doc.Verdicts, doc.Suspects, doc.Matches} {
		for i := range verdicts {
			verdicts[i].DB = db
		}
	}
	for i := range doc.StillHeld {
		doc.StillHeld[i].DB = db
	}
	for i := range doc.NotSeen {
		doc.NotSeen[i].DB = db
	}
	for i := range doc.Keys {
		doc.Keys[i].DB = db
	}
}
