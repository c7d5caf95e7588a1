package page

import (
	"bytes"
	"compress/flate"
	"encoding/binary"
	"hash/crc32"
	"math"
	"slices"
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
		if s.elements != nil {
			z.before = slices.Concat(deflate(s.head, (*flate.Writer).Flush), p.inline.deflated)
		}
		z.before = append(z.before, deflate(s.before, (*flate.Writer).Flush)...)
		z.after = deflate(s.after, (*flate.Writer).Close)
		z.sum = checksum(s.head, s.elements, s.before)
	})
	poll := strconv.AppendInt(nil, d.NextPollMs, 10)
	to.WriteString(gzipHeader)
	to.Write(z.before)
	writeStored(to, poll)
	to.Write(z.after)
	sum := crc32.Update(crc32.Update(z.sum, crc32.IEEETable, poll), crc32.IEEETable, s.after)
	writeTrailer(to, sum, len(s.head)+len(s.elements)+len(s.before)+len(poll)+len(s.after))
	return true
}

// RenderGzip writes the output of Render, and reports whether it is compressed with gzip. In a page that Gzip cannot
// serve, such as one for a URL with a tracking parameter, only the inline elements are compressed.
func (p *Page) RenderGzip(to *bytes.Buffer, d Data) (compressed bool, err error) {
	if p.Gzip(to, d) {
		return true, nil
	}
	parts, err := p.renderParts(d)
	if err != nil {
		return false, err
	}
	if parts[elementsPart] == nil {
		for _, part := range parts {
			to.Write(part)
		}
		return false, nil
	}
	to.WriteString(gzipHeader)
	size := 0
	for i, part := range parts {
		if size += len(part); i == elementsPart {
			to.Write(p.inline.deflated)
		} else {
			writeStored(to, part)
		}
	}
	to.WriteString(finalBlock)
	writeTrailer(to, checksum(parts[:]...), size)
	return true, nil
}

// finalBlock is an empty block that ends a DEFLATE stream.
const finalBlock = "\x01\x00\x00\xff\xff"

// writeStored writes text as uncompressed blocks, each with its length and the length's complement.
func writeStored(to *bytes.Buffer, text []byte) {
	for block := range slices.Chunk(text, math.MaxUint16) {
		n := uint16(len(block))
		to.Write([]byte{0, byte(n), byte(n >> 8), ^byte(n), ^byte(n >> 8)})
		to.Write(block)
	}
}

func writeTrailer(to *bytes.Buffer, sum uint32, size int) {
	trailer := binary.LittleEndian.AppendUint32(to.AvailableBuffer(), sum)
	to.Write(binary.LittleEndian.AppendUint32(trailer, uint32(size)))
}

func checksum(parts ...[]byte) (sum uint32) {
	for _, part := range parts {
		sum = crc32.Update(sum, crc32.IEEETable, part)
	}
	return sum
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
