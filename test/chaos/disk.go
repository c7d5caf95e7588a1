package chaos

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// disk is a small tmpfs for Postgres that a fault can fill completely. Creating it requires permission to mount.
type disk struct{ dir string }

// diskSize is large enough for a run's data and WAL.
const diskSize = "3g"

func newDisk() (*disk, error) {
	dir, err := os.MkdirTemp("", "trdisk")
	if err != nil {
		return nil, err
	}
	//nolint:noctx // returns immediately
	if out, err := exec.Command("mount", "-t", "tmpfs", "-o", "size="+diskSize+",mode=0711", "ticketrush-chaos",
		dir).CombinedOutput(); err != nil {
		return nil, errors.Join(fmt.Errorf("%w: mount a small disk: %w: %s", errUnsupported, err, out), os.Remove(dir))
	}
	return &disk{dir: dir}, nil
}

func (d *disk) path(name string) string { return filepath.Join(d.dir, name) }

// fill uses up all free space with a ballast file.
func (d *disk) fill() error {
	f, err := os.Create(d.path("ballast"))
	if err != nil {
		return err
	}
	defer f.Close()
	block := make([]byte, 1<<20)
	for len(block) > 0 {
		if _, err := f.Write(block); err != nil {
			block = block[:len(block)/2]
		}
	}
	return nil
}

// free removes the ballast file.
func (d *disk) free() error { return os.Remove(d.path("ballast")) }

func (d *disk) close() error {
	if out, err := exec.Command("umount", d.dir).CombinedOutput(); err != nil { //nolint:noctx // returns immediately
		return fmt.Errorf("umount %s: %w: %s", d.dir, err, out)
	}
	return os.Remove(d.dir)
}
