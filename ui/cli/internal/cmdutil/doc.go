// Package cmdutil has what the commands share. A [Factory] resolves the settings, opens
// connections to nodes or recordings for one deployment or several, and prints messages
// without secrets. The functions parse arguments and turn a snapshot that is incomplete into
// an exit code.
//
// Code that only one command needs belongs in the package of that command.
//
// No field or method of a Factory or a [Connection] has a type that leads to the client of go-redis, since each package
// that uses such a type takes seconds longer to compile. [Settings], [Nodes] and [WhoSession] stand in for those types.
// A command that needs the client calls [WholeSettings] or [ListOf].
//
// observe.go runs the MONITOR samples of package who beside a Watch, for dlock who --for and dlock why.
package cmdutil
