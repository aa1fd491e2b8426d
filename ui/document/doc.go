// Package document writes snapshots, locks, events and releases as JSON, and reads
// snapshots back. The schemas under docs/ describe the result, which is a contract
// with scripts. Commands build their other JSON from the same parts.
//
// In all types a pointer is a value that is not known or does not apply, printed as
// null. Nothing that is written acts on a terminal, and bytes that are no UTF-8 are
// kept as base64 beside their quoted form.
package document
