package draw

import (
	"bufio"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"golang.org/x/mod/sumdb/tlog"
)

// FileFormat identifies the format of a published draw. The first line is the Header as JSON. Each further line is a
// tid as 32 lower-case hexadecimal digits, in ascending order. Lines end with a line feed, so grep can find a tid, and
// sort -c and wc -l can check the list.
const FileFormat = "ticketrush-draw/1"

// headerMax is the maximum size of the first line in bytes. lineSize is the size of every other line, including the
// line feed.
const (
	headerMax = 8 << 10
	lineSize  = 2*tidSize + 1
)

// Header is the first line of a published draw.
type Header struct {
	Format string `json:"format"`
	Terms
	Seed Hash     `json:"seed"`
	Log  *LogHead `json:"log,omitempty"` // a state of the room's log that includes the draw
}

// LogHead is a size and root of the room's transparency log. As JSON the root is base64, as in the log's checkpoint.
type LogHead struct {
	Size int64     `json:"size"`
	Root tlog.Hash `json:"root"`
}

// WriteFile writes the draw to w in FileFormat, with 33 bytes per tid. log may be nil.
func (d *Drawn) WriteFile(w io.Writer, log *LogHead) error {
	out := bufio.NewWriterSize(w, 64<<10)
	header, err := json.Marshal(Header{Format: FileFormat, Terms: d.terms, Seed: d.seed, Log: log})
	if err != nil {
		return fmt.Errorf("draw: write the header: %w", err)
	}
	if _, err := out.Write(append(header, '\n')); err != nil {
		return fmt.Errorf("draw: write the header: %w", err)
	}
	var line [lineSize]byte
	line[lineSize-1] = '\n'
	for tid := range d.Tids() {
		hex.Encode(line[:], tid[:])
		if _, err := out.Write(line[:]); err != nil {
			return fmt.Errorf("draw: write the list: %w", err)
		}
	}
	if err := out.Flush(); err != nil {
		return fmt.Errorf("draw: write the list: %w", err)
	}
	return nil
}

// FileReader streams a published draw using 16 KiB of memory. For a malformed file it returns a *Fault with the line
// number.
type FileReader struct {
	Header Header
	in     *bufio.Reader
	n      int64 // tids read
	last   key
}

// NewFileReader reads the header and checks its format. Use VerifyDraw to verify its values.
func NewFileReader(r io.Reader) (*FileReader, error) {
	f := &FileReader{in: bufio.NewReaderSize(r, 2*headerMax)}
	line, err := f.in.ReadSlice('\n')
	switch {
	case errors.Is(err, io.EOF) && len(line) == 0:
		return nil, stepErrorf(StepFormat, "the file is empty")
	case errors.Is(err, bufio.ErrBufferFull), len(line) > headerMax:
		return nil, stepErrorf(StepFormat, "line 1 has more than %d bytes: this is no published draw", headerMax)
	case errors.Is(err, io.EOF):
		return nil, stepErrorf(StepFormat, "the file ends within line 1")
	case err != nil:
		return nil, err
	}
	if err := decode(line, &f.Header); err != nil {
		return nil, stepErrorf(StepFormat, "line 1: %w", err)
	}
	if f.Header.Format != FileFormat {
		return nil, stepErrorf(StepFormat, "line 1: the format is %.80q, this program knows %q", f.Header.Format, FileFormat)
	}
	if err := f.Header.checkFormat(); err != nil {
		return nil, err
	}
	return f, nil
}

// Next returns the next tid. It returns io.EOF if the file ends after exactly Header.N tids.
func (f *FileReader) Next() (Tid, error) {
	where := f.n + 2 // line number
	line, err := f.in.ReadSlice('\n')
	switch {
	case errors.Is(err, io.EOF) && len(line) == 0 && f.n == f.Header.N:
		return Tid{}, io.EOF
	case errors.Is(err, io.EOF):
		return Tid{}, stepErrorf(StepList, "line %d: the file ends here after %d of %d tids", where, f.n, f.Header.N)
	case err != nil && !errors.Is(err, bufio.ErrBufferFull):
		return Tid{}, err
	case f.n == f.Header.N:
		return Tid{}, stepErrorf(StepList, "line %d: there is more than the %d tids that the header announces",
			where, f.Header.N)
	case len(line) != lineSize:
		return Tid{}, stepErrorf(StepList, "line %d: %d characters where %d hexadecimal digits are wanted",
			where, len(line)-1, 2*tidSize)
	}
	var tid Tid
	if err := unhex(tid[:], line[:lineSize-1]); err != nil {
		return Tid{}, stepErrorf(StepList, "line %d: %w", where, err)
	}
	k := keyOf(&tid)
	if f.n > 0 && k.compare(f.last) <= 0 {
		return Tid{}, stepErrorf(StepList, "line %d: %x is not greater than the line before; the list must be "+
			"sorted and have each tid once", where, tid)
	}
	f.n, f.last = f.n+1, k
	return tid, nil
}
