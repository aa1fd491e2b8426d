// Package settings settles what holds for every command: which nodes, how to reach
// them, how to look at them and how to show that. A flag counts first, then a variable
// of the environment, then the profile of a config file, then the default.
//
// Every error is one sentence about wrong usage that says where the value came from.
// No error and no listing has a password in it.
package settings
