//go:build !linux && !darwin

package conns

// FilesMax returns 0, because the limit of open files is unknown on this platform.
func FilesMax() uint64 { return 0 }
