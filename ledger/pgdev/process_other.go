//go:build !linux

package pgdev

import "syscall"

// processAttributes runs the server as cred in its own process group. On these systems, the server survives if this
// process is killed.
func processAttributes(cred *syscall.Credential) *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Credential: cred, Setpgid: true}
}
