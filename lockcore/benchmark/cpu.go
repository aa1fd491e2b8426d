package main

import (
	"context"
	"fmt"
	"time"
)

// cpuUsage is CPU time, user plus system.
type cpuUsage struct {
	client time.Duration // this process; 0 where cpuTime does not know it
	server time.Duration // all nodes together
}

// measureCPU returns the CPU time used while do runs. Unlike throughput, it changes
// little when other programs compete for the CPUs.
func (f *field) measureCPU(ctx context.Context, do func() error) (cpuUsage, error) {
	before, err := f.cpuUsage(ctx)
	if err != nil {
		return cpuUsage{}, err
	}
	if err := do(); err != nil {
		return cpuUsage{}, err
	}
	after, err := f.cpuUsage(ctx)
	if err != nil {
		return cpuUsage{}, err
	}
	return cpuUsage{after.client - before.client, after.server - before.server}, nil
}

func (f *field) cpuUsage(ctx context.Context) (cpuUsage, error) {
	var u cpuUsage
	for _, c := range f.asking {
		info, err := c.Info(ctx, "cpu").Result()
		if err != nil {
			return cpuUsage{}, fmt.Errorf("cannot read INFO cpu: %w", err)
		}
		used, err := serverCPU(info)
		if err != nil {
			return cpuUsage{}, err
		}
		u.server += used
	}
	u.client, _ = cpuTime()
	return u, nil
}

// serverCPU parses the reply to INFO cpu.
func serverCPU(info string) (time.Duration, error) {
	var sum time.Duration
	for _, name := range []string{"used_cpu_user", "used_cpu_sys"} {
		seconds, _ := infoField(info, name)
		d, err := time.ParseDuration(seconds + "s")
		if err != nil {
			return 0, fmt.Errorf("INFO cpu has no valid %s", name)
		}
		sum += d
	}
	return sum, nil
}
