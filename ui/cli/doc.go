// Package cli is dlock's command line: what people type during an incident
// and what scripts parse. Names, exit codes and JSON fields are a contract.
// Its Go API is for dlock itself, and may change in any release.
// If a program is killed during run, its file is started once more to kill the job.
// That process runs package initializers, but never reaches main.
//
//	arguments, environment -> settings -> connect -> inspect -> words, document
//
// This package builds the command tree, and has help, config and version. The other
// commands are in the packages internal/*cmd, each with its help, flags and traits, and
// with a line in root.go. What they share is in internal/cmdutil.
//
// Before cobra parses a line, commandline.go splits off redis-cli's options (rediscli.go)
// and --json, and translate.go replaces them with dlock's own or refuses the line.
//
// The package holds no judgement about locks; it asks package inspect and
// prints the answer. Standard output carries data and nothing else; standard
// error carries talk and stays empty when all is well. Everything that came
// from Redis passes through package ui/internal/text before it is printed, and no
// password, from wherever it came, is printed at all.
package cli
