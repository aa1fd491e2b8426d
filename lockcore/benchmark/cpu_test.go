package main

import (
	"testing"
	"time"
)

func TestServerCPU(t *testing.T) {
	got, err := serverCPU("# CPU\r\nused_cpu_sys_children:9.0\r\nused_cpu_sys:0.250001\r\nused_cpu_user:1.500000\r\nused_cpu_user_main_thread:7.0\r\n")
	if want := 1750001 * time.Microsecond; err != nil || got != want {
		t.Errorf("got %v, %v; want %v", got, err, want)
	}
	for _, info := range []string{"", "used_cpu_user:1.0\r\n", "used_cpu_user:1.0\r\nused_cpu_sys:x\r\n"} {
		if got, err := serverCPU(info); err == nil {
			t.Errorf("%q: got %v, want an error", info, got)
		}
	}
}
