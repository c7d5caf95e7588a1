package table

import "cmp"

// Limits bounds the work that reading a compressed workbook may cause, as a defence against zip bombs. Each caller sets
// the limits to fit its largest legitimate file. A zero field selects the default.
type Limits struct {
	Unpacked int64 // total uncompressed size of the workbook, in bytes
	Text     int64 // bytes of the table's cells; a shared string counts once per use, an empty cell as one byte
}

// Limits of every workbook. docs/reference/files.md lists them.
const (
	WorkbookBytesMax = 32 << 20
	WorkbookRowsMax  = 200_000

	unpackedDefault = 256 << 20
	textDefault     = 128 << 20

	partsMax         = 5000     // zip entries
	directoryMax     = 1 << 20  // bytes of the zip directory
	otherPartsMax    = 16 << 20 // unpacked bytes of the parts that are not sheets
	sharedStringsMax = 6 << 20  // unpacked bytes; the only content that stays in memory
	headerSearchMax  = 8 << 20  // like Limits.Text, for the first rows of all sheets together

	depthMax      = 64      // nested XML elements
	tokenMax      = 1 << 20 // bytes of one XML tag, text or comment
	attributesMax = 256     // of one element
	nameMax       = 256     // bytes of an element's name

	// The limits of Excel itself. Its cells hold 32,767 characters.
	cellMax      = 128 << 10
	columnsMax   = 16_384
	rowNumberMax = 1 << 20
)

func (l Limits) withDefaults() Limits {
	return Limits{Unpacked: cmp.Or(l.Unpacked, unpackedDefault), Text: cmp.Or(l.Text, textDefault)}
}
