// Package option has the kinds of values that options take, and says what is wrong
// with a mistyped option. The settings and the commands both use it. No error repeats
// what was typed, which may be a password in the wrong place.
package option
