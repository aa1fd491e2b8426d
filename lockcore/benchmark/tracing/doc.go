// Package tracing shows a lock's commands in the traces of OpenTelemetry. The example
// lives in this module so that dlock itself does not depend on OpenTelemetry.
package tracing
