// Package exported passes what an exporter knows to another dlock command: ages, renewals, usual hold times,
// statements, missing leaders and problems.
//
// reply.go has the format, a short form of the exporter's /locks, and write.go writes it. query.go selects its locks.
// fetch.go requests it, and read.go reads it as hostile input.
// servers.go decides whether it is about the same servers, scope.go which keys it adds to a scan,
// and apply.go gives it to an inspector. problems.go has the problems, and overlay.go adds them to the inspector's locks.
package exported
