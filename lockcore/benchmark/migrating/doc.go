// Package migrating contains the Go programs of docs/limits.md. Its tests run them
// side by side on real servers, and check the page against them.
package migrating
