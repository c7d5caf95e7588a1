package bench

import (
	"fmt"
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

// childrenByProgram returns the children of a demo's process, under the keys "postgres", "node" and "edge".
func childrenByProgram(parent int) map[string][]int {
	files, _ := filepath.Glob("/proc/[0-9]*/status") // the only error is a bad pattern
	programs := map[string][]int{}
	for _, file := range files {
		if statusField(file, "PPid") != parent {
			continue
		}
		pid, _ := strconv.Atoi(filepath.Base(filepath.Dir(file)))
		line, _ := os.ReadFile(filepath.Join(filepath.Dir(file), "cmdline")) // empty if the process has exited
		args := strings.Split(string(line), "\x00")
		for program, arg := range map[string]string{"postgres": "-D", "node": "serve", "edge": "run"} {
			if slices.Contains(args, arg) {
				programs[program] = append(programs[program], pid)
			}
		}
	}
	return programs
}

// peakMemory returns the sum of the processes' highest resident memory, in bytes.
func peakMemory(pids []int) (sum float64) {
	for _, pid := range pids {
		sum += 1024 * float64(statusField("/proc/"+strconv.Itoa(pid)+"/status", "VmHWM"))
	}
	return sum
}

// statusField returns a number from a process's status file, or 0.
func statusField(file, name string) (n int) {
	text, _ := os.ReadFile(file) // empty if the process has exited
	_, rest, _ := strings.Cut(string(text), "\n"+name+":")
	_, _ = fmt.Sscan(rest, &n)
	return n
}
