package page

import (
	"bytes"
	"compress/flate"
	"encoding/binary"
	"hash/crc32"
	"strconv"
	"sync"
)

// gzipHeader is a gzip header without a file name or time (RFC 1952).
const gzipHeader = "\x1f\x8b\x08\x00\x00\x00\x00\x00\x00\xff"

// deflaters pools the compressors, because each allocates a megabyte of tables.
var deflaters = sync.Pool{New: func() any {
	w, _ := flate.NewWriter(nil, flate.DefaultCompression) // fails for an unknown level only
	return w
}}

// deflated lets a cachedPage be compressed once for all visitors. It holds the parts before and after the per-visitor
// poll delay, compressed separately so that the delay can be inserted as an uncompressed block (RFC 1951, 3.2.4).
type deflated struct {
	once          sync.Once
	before, after []byte
	sum           uint32 // CRC-32 of the first half
}

// Gzip writes the output of Render, compressed with gzip. It returns false and writes nothing unless Render has cached
// that page, so a page is compressed once, and only if a second visitor requests it.
func (p *Page) Gzip(to *bytes.Buffer, d Data) bool {
	if p.rendered == nil {
		return false
	}
	s, ok := p.rendered.Get(cacheKeyOf(&d))
	if !ok || s.last != nil {
		return false
	}
	z := &s.deflated
	z.once.Do(func() {
		z.before, z.after = deflate(s.before, (*flate.Writer).Flush), deflate(s.after, (*flate.Writer).Close)
		z.sum = crc32.ChecksumIEEE(s.before)
	})
	poll := strconv.AppendInt(nil, d.NextPollMs, 10)
	to.WriteString(gzipHeader)
	to.Write(z.before)
	// header of an uncompressed block: the length and its complement
	to.Write([]byte{0, byte(len(poll)), 0, ^byte(len(poll)), 0xff})
	to.Write(poll)
	to.Write(z.after)
	sum := crc32.Update(crc32.Update(z.sum, crc32.IEEETable, poll), crc32.IEEETable, s.after)
	trailer := binary.LittleEndian.AppendUint32(to.AvailableBuffer(), sum)
	to.Write(binary.LittleEndian.AppendUint32(trailer, uint32(len(s.before)+len(poll)+len(s.after))))
	return true
}

// deflate compresses text and then calls the end function: either Flush, which aligns the output to a byte boundary, or
// Close, which ends the stream.
func deflate(text []byte, end func(*flate.Writer) error) []byte {
	var out bytes.Buffer
	w := deflaters.Get().(*flate.Writer)
	defer deflaters.Put(w)
	w.Reset(&out)
	_, _ = w.Write(text) // writing to memory cannot fail
	_ = end(w)
	return out.Bytes()
}
