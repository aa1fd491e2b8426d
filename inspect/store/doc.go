// Package store says what a kind of store has to do to be inspected: be a [Server], which
// has three methods. Package redis is such a store. A store that lists all its locks at once
// needs little more than [Request.AnswerFrom]; inspect/liststore_test.go has an example.
package store
