// Package words says locks, owners, events, plans and outcomes to a person. The
// commands, the report and the live view all ask here, so that they say the same.
//
// The package judges nothing and draws nothing: it takes values of package inspect
// and a moment, and returns [text.Safe]. Colours, columns and labels are the
// caller's. Scripts read the cells and the events of a [Voice] that is not live, so
// those words stay as they are. Sentences may change.
package words
