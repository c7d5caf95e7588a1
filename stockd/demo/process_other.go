//go:build !linux

package demo

import "syscall"

// childAttributes gives a child its own process group. This platform has no parent-death signal, so the sweeper
// terminates the child if this process is killed.
func childAttributes() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }

// sessionAttributes gives a child its own session, so that it receives no signals from the terminal.
func sessionAttributes() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setsid: true} }
