//go:build unix

package gate

import (
	"os"
	"syscall"
)

// lockFile takes an exclusive lock that lasts until f is closed. It fails immediately if the file is already locked.
func lockFile(f *os.File) error { return syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) }
