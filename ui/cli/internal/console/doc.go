// Package console asks the operating system about the standard streams: whether an output still has a reader, and
// what was typed too early.
package console
