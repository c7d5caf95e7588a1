// Package failure defines stockd's exit codes and an error type that carries one.
package failure

import (
	"errors"
	"fmt"
	"io/fs"
)

// Exit codes.
const (
	Done    = 0
	Failed  = 1 // the operation failed, or a check found a problem
	Misused = 2 // the command line or the configuration is invalid
	Missing = 3 // a dependency is unavailable: Postgres, a node, a file or a port
)

// Error is an error with a process exit code. A nil Err means that the cause has already been printed.
type Error struct {
	Code int
	Err  error
}

func (e *Error) Error() string {
	if e.Err == nil {
		return "failed"
	}
	return e.Err.Error()
}

func (e *Error) Unwrap() error { return e.Err }

// ByMisuse wraps err with the exit code for an invalid command line or configuration (Misused).
func ByMisuse(err error) error { return &Error{Code: Misused, Err: err} }

// ByAbsence wraps err with the exit code for an unavailable dependency (Missing).
func ByAbsence(err error) error { return &Error{Code: Missing, Err: err} }

// ByFile adds an exit code to an error from reading a file. The code is [Missing] if the file could not be accessed,
// and [Misused] if its content is invalid.
func ByFile(err error) error {
	if _, ok := errors.AsType[*fs.PathError](err); ok {
		return ByAbsence(err)
	}
	return ByMisuse(err)
}

// NeedsRole adds the required database role to err if Postgres denied a privilege. It returns other errors unchanged.
func NeedsRole(err error, role string) error {
	var coded interface{ SQLState() string }
	if errors.As(err, &coded) && coded.SQLState() == "42501" {
		return fmt.Errorf("%w; connect as a database user with the role %s", err, role)
	}
	return err
}

// Told returns an error that carries only an exit code, for a failure that has already been printed.
func Told(code int) error { return &Error{Code: code} }
