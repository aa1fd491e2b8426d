// Package store defines the interfaces between the poller and a lock store, such as package redis. A
// store must implement [Server]. One that lists all its locks at once needs little more than
// [Request.AnswerFrom]; inspect/liststore_test.go has an example.
// Its Go API is for dlock itself, and may change in any release.
package store
