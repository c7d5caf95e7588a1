package stock

// Allocation numbers a part of an event's stock. Each seat and each place of an area belongs to exactly one.
type Allocation int16

const (
	// Public is the allocation that has all stock at first.
	Public Allocation = 0
	// AllocationsMax is the number of allocations that a mask can tell apart, Public among them.
	AllocationsMax = 64
	// AllAllocations is the mask of all of them.
	AllAllocations = ^uint64(0)
)

// Mask is the mask that has this allocation alone.
func (a Allocation) Mask() uint64 { return 1 << a }

// In reports whether a mask has the allocation. The mask 0 has Public alone.
func (a Allocation) In(mask uint64) bool { return max(mask, 1)>>a&1 != 0 }
