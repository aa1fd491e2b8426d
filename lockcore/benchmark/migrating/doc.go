// Package migrating has one program in each Go library that docs/reference/lock.md compares. Its tests run them
// side by side on real servers.
package migrating
