// Package benchmark measures dlock's lock core beside other Go lock libraries, on the
// same redis-server processes, in one run:
//
//	go test -run - -bench . -benchtime 5x
//	go test -run - -bench Parallel/nodes=1 -benchtime 5x -contestants dlock -cpuprofile cpu.out
//
// The contestants are dlock with its defaults, redsync, redsync with WithFailFast,
// redislock, rueidislock with its recommended options and tuned for throughput (these
// three on one node), and a floor: SET NX PX and a compare-and-delete script on all nodes
// in parallel, waiting for a quorum. Only a lock that pipelines its callers' commands can
// be faster than the floor.
//
// One iteration is a round, in which the contestants take turns in a rotating order, so
// that other load on the machine affects all alike. Each figure is the median of the
// rounds. "x-NAME" is the median of dlock's first figure over that of NAME in the same round.
// All connection pools have the same size, except that rueidislock uses one connection.
// The other libraries get the client that their READMEs show; the floor gets dlock's.
//
// Contending clients each have their own connections, like separate processes. Two holders
// at a time, or a fencing token that does not increase, fail the benchmark.
//
// BenchmarkSurvival has no rounds. It counts the healthy holders that restarts and failovers
// stop, and the overlaps that they cause:
//
//	go test -run - -bench Survival -benchtime 1x -v
//
// It is a module of its own, so that a program that imports the lock core does not
// depend on the other libraries. Its tests also check what the inspector says of
// those libraries' locks, and of libraries for Node, Python and PHP.
package benchmark
