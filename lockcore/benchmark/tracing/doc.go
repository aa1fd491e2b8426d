// Package tracing shows a lock's commands in the traces of OpenTelemetry. The example
// lives in this module so that dlock itself does not depend on OpenTelemetry.
//
// Instrument a cluster client before its first command, because redisotel covers only the
// servers that the client discovers afterwards.
package tracing
