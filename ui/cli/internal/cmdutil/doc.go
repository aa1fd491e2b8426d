// Package cmdutil has what the commands share. A [Factory] resolves the settings, opens
// connections to nodes or recordings for one deployment or several, and prints messages
// without secrets. The functions parse arguments and turn a snapshot that is incomplete into
// an exit code.
//
// Code that only one command needs belongs in the package of that command.
//
// scope.go decides which keys a command lists.
// observe.go runs the MONITOR samples of package who beside a Watch, for dlock who --for and dlock why.
package cmdutil
