package stock

import (
	"slices"
	"sort"
)

// SeatFlags is a bit set of the seat attributes that affect seat selection.
type SeatFlags uint8

const (
	// SeatAccessible marks a wheelchair space or step-free seat. It is sold only when explicitly requested.
	SeatAccessible SeatFlags = 1 << iota
	// SeatCompanion marks the companion of an accessible seat. Best-available search gives it to other parties only as a
	// last resort, with TogetherAny.
	SeatCompanion
)

const (
	// BlockSeatsMax is the maximum number of seats between two aisles.
	BlockSeatsMax = 64
	// BlocksMax is the exclusive upper limit on the number of blocks in a layout.
	BlocksMax = 1<<16 - 1
	// CategoriesMax is the maximum number of price categories: one per bit of a mask.
	CategoriesMax = 64

	nearBlocks = 6
	noBlock    = BlocksMax
)

// SeatSpec describes one seat for NewLayout. Seats must be listed in index order, with the seats of each block and of
// each row contiguous.
type SeatSpec struct {
	Row        int32   // adjacent rows have consecutive numbers
	Block      int32   // arbitrary ID shared by the seats between two aisles
	X, Y       float32 // in the chart's units
	Distance   float32 // to the focal point, in the chart's units
	Category   uint8   // below CategoriesMax
	Flags      SeatFlags
	Companions []int32 // indexes of the companion seats of an accessible seat
}

// Layout is the immutable geometry of a segment's seats. All events that use the same chart share it.
type Layout struct {
	blocks     []block // sorted by distance to the focal point
	dist       []float32
	cat        []uint8
	blockOf    []uint16
	near       []uint16   // nearBlocks neighbours per block, nearest first, padded with noBlock
	catBlocks  [][]uint64 // per category, the set of blocks that contain it
	accessible []uint16   // blocks with accessible seats
	companions []companionLink
}

// block describes the seats between two aisles. Bit i of its seat masks represents the seat with index first+i.
type block struct {
	full       uint64
	special    uint64 // accessible and companion seats, excluded from ordinary searches
	accessible uint64
	cats       uint64  // mask of its seats' categories
	min        float32 // distance of its nearest seat to the focal point
	first      int32
	behind     uint16 // the block in the next row with the most overlap, or noBlock
	shift      int8   // seat i is in front of seat i-shift of the block behind
	n          uint8
	nearest    int8 // position of the nearest seat if distances are unimodal, else -1
}

type companionLink struct{ seat, companion int32 }

// Capacity returns the number of seats.
func (l *Layout) Capacity() int32 { return int32(len(l.dist)) }

// Category returns the category of the seat with the given index.
func (l *Layout) Category(index int32) int16 { return int16(l.cat[index]) }

// Categories returns the mask of all categories in the layout.
func (l *Layout) Categories() uint64 {
	var mask uint64
	for i := range l.blocks {
		mask |= l.blocks[i].cats
	}
	return mask
}

// bit returns a seat's block and its bit position in that block.
func (l *Layout) bit(index int32) (b int, bit uint) {
	b = int(l.blockOf[index])
	return b, uint(index - l.blocks[b].first)
}

// categoryMask returns the bitmap of the seats in block b whose category is in cats.
func (l *Layout) categoryMask(b int, cats uint64) uint64 {
	blk := &l.blocks[b]
	var mask uint64
	for i, c := range l.cat[blk.first : blk.first+int32(blk.n)] {
		mask |= cats >> c & 1 << i
	}
	return mask
}

// categoryWord returns the i-th 64-bit word of the bitset of blocks that contain a category in the mask cats.
func (l *Layout) categoryWord(i int, cats uint64) uint64 {
	var word uint64
	for c, set := range l.catBlocks {
		if cats>>c&1 != 0 && set != nil {
			word |= set[i]
		}
	}
	return word
}

// nearest returns the neighbouring blocks of b, nearest first.
func (l *Layout) nearest(b int) []uint16 {
	near := l.near[b*nearBlocks : (b+1)*nearBlocks]
	if end := slices.Index(near, noBlock); end >= 0 {
		near = near[:end]
	}
	return near
}

// companionsOf returns the links from an accessible seat to its companion seats.
func (l *Layout) companionsOf(index int32) []companionLink {
	from := sort.Search(len(l.companions), func(i int) bool { return l.companions[i].seat >= index })
	to := from
	for to < len(l.companions) && l.companions[to].seat == index {
		to++
	}
	return l.companions[from:to]
}
