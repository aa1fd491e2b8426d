// Package jobobject runs a command in a Windows job object, so that it can be ended with all that it has started.
// On other systems the package is empty.
package jobobject
