package setup

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"ticketrush/stockd/textfile"
)

// directory is the output directory.
type directory struct {
	root     string
	existing map[string][]byte // the content of the files from earlier runs, by name
}

// readDirectory reads the files of earlier runs. The directory need not exist.
func readDirectory(root string) (*directory, error) {
	dir := &directory{root: root, existing: map[string][]byte{}}
	names := []string{nodeRoomKeys, secretsKeys, internalKey, gossipKey, nodeConfig, edgeRoomKeys, edgeKey, caddyfile,
		shopUnit, usersSQL, serverSQL}
	for _, u := range users {
		names = append(names, u.file)
	}
	for _, name := range names {
		text, err := textfile.Read(dir.path(name))
		if err == nil {
			dir.existing[name] = text
		} else if !errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("--out: %w; correct that, or name another directory", err)
		}
	}
	return dir, nil
}

func (dir *directory) path(name string) string { return filepath.Join(dir.root, name) }

// create writes a new file. It links a complete temporary file into place, so that it neither leaves a truncated key
// after a crash nor replaces one that a concurrent run has written.
func (dir *directory) create(f file) error {
	path := dir.path(f.name)
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	temp, err := os.CreateTemp(dir.root, ".init-*") // with mode 0600
	if err != nil {
		return err
	}
	defer func() { _ = os.Remove(temp.Name()) }()
	_, err = temp.Write(f.text)
	if !f.secret {
		err = errors.Join(err, temp.Chmod(0o644))
	}
	if err := errors.Join(err, temp.Sync(), temp.Close()); err != nil {
		return err
	}
	return os.Link(temp.Name(), path)
}

// warnings describes where the files of earlier runs need the operator's attention.
func (dir *directory) warnings(files []file) (list []string) {
	_, wasComplete := dir.existing[nodeConfig] // written after all keys
	for _, f := range files {
		path := dir.path(f.name)
		text, kept := dir.existing[f.name]
		if f.newKey && wasComplete {
			list = append(list, path+" was missing and has a new key; if the deployment has run, restore the old file")
		}
		if kept && !bytes.Equal(bytes.TrimSpace(text), bytes.TrimSpace(f.text)) {
			list = append(list, path+" differs from what these flags produce; to apply them, edit it, or delete it and "+
				"run the command again")
		}
		if info, err := os.Stat(path); err == nil && f.secret && info.Mode().Perm()&0o077 != 0 {
			list = append(list, path+" is accessible to other users; run chmod 600 "+shellPath(path))
		}
	}
	return list
}
