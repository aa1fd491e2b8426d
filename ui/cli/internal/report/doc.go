// Package report writes the summary of a recording as an incident report in Markdown.
//
// stuck.go describes a stuck hold, and groups.go reports a problem once for each group.
// masks.go and secretvalues.go keep secrets out.
package report
