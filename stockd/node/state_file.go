package node

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"ticketrush/internal/witness"
)

const (
	stateFormat  = "ticketrush-node-state/1"
	stateFileMax = 1 << 20
)

type stateDoc struct {
	Format string          `json:"format"`
	Marks  []witness.Marks `json:"marks"`
}

// stateFile keeps a node's commit marks (its last acknowledged commits) across restarts. With an empty path it does
// nothing. It is not safe for concurrent use.
type stateFile struct {
	path    string
	written []byte
	failing bool // the last write failed
}

// read returns the stored marks, or none if the file does not exist yet.
func (f *stateFile) read() ([]witness.Marks, error) {
	if f.path == "" {
		return nil, nil
	}
	if _, err := os.Stat(filepath.Dir(f.path)); err != nil {
		return nil, fmt.Errorf("state_file: %w; create the directory, or correct the setting", err)
	}
	file, err := os.Open(f.path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	var data []byte
	if err == nil {
		defer file.Close()
		data, err = io.ReadAll(io.LimitReader(file, stateFileMax))
	}
	if err != nil {
		return nil, fmt.Errorf("state_file: %w; name a file that this user can read and write", err)
	}
	var doc stateDoc
	if len(data) > 0 && (json.Unmarshal(data, &doc) != nil || doc.Format != stateFormat) {
		return nil, fmt.Errorf("state_file: %s is damaged or is not in the format %s; correct the setting, or delete "+
			"the file if you are sure that the ledger has lost no commits", f.path, stateFormat)
	}
	return doc.Marks, nil
}

// write replaces the file atomically and durably, unless it already has these marks.
func (f *stateFile) write(marks []witness.Marks) error {
	if f.path == "" {
		return nil
	}
	data, err := json.Marshal(stateDoc{Format: stateFormat, Marks: marks})
	if err != nil || bytes.Equal(data, f.written) {
		return err
	}
	if err := replaceFile(f.path, data); err != nil {
		return fmt.Errorf("state_file: %w; name a file in a directory that this user can write to", err)
	}
	f.written = data
	return nil
}

func replaceFile(path string, data []byte) error {
	file, err := os.OpenFile(path+".tmp", os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	_, err = file.Write(data)
	if err := errors.Join(err, file.Sync(), file.Close()); err != nil {
		return err
	}
	if err := os.Rename(file.Name(), path); err != nil {
		return err
	}
	dir, err := os.Open(filepath.Dir(path))
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}

// saveMarks writes the state file. A failure does not stop sales, since the peers have the marks too.
func (n *Node) saveMarks() {
	err := n.stateFile.write(n.marks.all())
	if err != nil && !n.stateFile.failing {
		n.log.Error("the state file could not be written", "error", err)
	}
	n.stateFile.failing = err != nil
}
