// Package settings resolves the settings of every command: the nodes, connection, polling and display. A flag
// wins over an environment variable, then comes the config file's profile, then the default.
//
// Every error is a one-sentence usage error that names the value's source. No error or listing contains a
// password.
package settings
