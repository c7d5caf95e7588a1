//go:build !unix

package gate

import "os"

// lockFile is a no-op on this platform. Two gates that share a log see each other's scans only after a restart.
func lockFile(*os.File) error { return nil }
