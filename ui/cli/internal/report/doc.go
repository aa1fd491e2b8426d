// Package report writes the summary of a recording as an incident report in Markdown.
//
// stuck.go describes a stuck hold, and groups.go reports a problem once for each group.
// masks.go keeps secrets out.
package report
