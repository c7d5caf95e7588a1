//go:build !unix

package line

import "os"

// flock always fails on systems without file locks.
func flock(*os.File) bool { return false }
