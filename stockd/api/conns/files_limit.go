//go:build linux || darwin

package conns

import "syscall"

// FilesMax returns the process's limit of open files, or 0 if it is unknown. The Go runtime raises the soft limit to
// the hard limit at startup.
func FilesMax() uint64 {
	var limit syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit) != nil {
		return 0
	}
	return limit.Max
}
