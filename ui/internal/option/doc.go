// Package option has the value types of command-line options and the errors for mistyped options, for both the
// settings and the commands. No error repeats the input, which may be a misplaced password.
package option
