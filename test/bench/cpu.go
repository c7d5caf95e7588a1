package bench

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

// tick is the unit of CPU time in /proc/PID/stat.
const tick = 10 * time.Millisecond

// processorTime returns the CPU time used by the processes and their descendants, including exited ones. It returns 0
// if there is no /proc.
func processorTime(pids []int) (sum time.Duration) {
	files, _ := filepath.Glob("/proc/[0-9]*/stat") // the only error is a bad pattern
	parents, times := map[int]int{}, map[int]time.Duration{}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			continue // the process has exited
		}
		pid, _ := strconv.Atoi(filepath.Base(filepath.Dir(file)))
		_, rest, _ := strings.Cut(string(text), ") ") // the command name may contain spaces
		fields := strings.Fields(rest)
		if len(fields) < 15 {
			continue
		}
		parents[pid], _ = strconv.Atoi(fields[1])
		for _, field := range fields[11:15] { // utime, stime, cutime and cstime
			n, _ := strconv.ParseInt(field, 10, 64)
			times[pid] += time.Duration(n) * tick
		}
	}
	for pid := range times {
		for up := pid; up > 1; up = parents[up] {
			if slices.Contains(pids, up) {
				sum += times[pid]
				break
			}
		}
	}
	return sum
}
