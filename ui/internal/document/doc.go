// Package document writes snapshots, locks, events and releases as JSON, and reads snapshots back. Scripts rely
// on the result, which the schemas in docs/ describe. Commands build their other JSON from the same parts.
//
// A nil pointer is an unknown or inapplicable value, written as null. The output cannot control a terminal, and
// bytes that are not UTF-8 are kept as base64 beside their quoted form.
package document
