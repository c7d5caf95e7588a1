package demo

import "syscall"

// childAttributes gives a child its own process group, and makes the kernel send it SIGTERM when this process exits.
func childAttributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGTERM}
}

// sessionAttributes gives a child its own session, so that it receives no signals from the terminal.
func sessionAttributes() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setsid: true} }
