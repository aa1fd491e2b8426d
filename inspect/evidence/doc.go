// Package evidence has the values that pass between those who ask servers and those who
// judge: what one server told about one key at one moment ([Sample], [Reading]) and about
// itself ([Facts]), and what a release sends ([Action]). It knows neither who asked nor what
// follows.
package evidence
