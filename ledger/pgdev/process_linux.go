package pgdev

import "syscall"

// processAttributes runs the server as cred in its own process group, and triggers a fast shutdown when this process
// dies.
func processAttributes(cred *syscall.Credential) *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Credential: cred, Setpgid: true, Pdeathsig: syscall.SIGINT}
}
