package redis

import (
	"testing"
	"time"
)

func TestASpinningMainThreadIsNotSaturated(t *testing.T) {
	start := time.Unix(1000, 0)
	earlier := cpuReading{at: start, seconds: 1}
	for info, want := range map[string]bool{
		"used_cpu_user:2": true,
		"used_cpu_user:4\r\nused_cpu_user_main_thread:1.2":                false,
		"used_cpu_user_main_thread:2\r\nused_active_time_main_thread:1.2": false,
		"used_cpu_user_main_thread:2\r\nused_active_time_main_thread:1.9": true,
	} {
		if readCPU(info, start.Add(time.Second)).isSaturatedSince(earlier) != want {
			t.Errorf("%q: want %v", info, want)
		}
	}
}
