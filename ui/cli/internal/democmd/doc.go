// Package democmd implements dlock demo: the live demo, its printed form, the headless run with its
// results, and the tour.
package democmd
