//go:build unix

package line

import (
	"os"
	"syscall"
)

// flock locks file until it is closed or the process exits. It returns false if another process holds the lock.
func flock(file *os.File) bool {
	return syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) == nil
}
