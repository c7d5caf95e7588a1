package flushenc

import (
	"slices"

	"ticketrush/stockd/stock"
)

// Taxes encodes the argument l_tax of the SQL functions that write order lines: the tax of each line and, only if a
// line has rates or a list price, one block for each of those columns. ledger.decode_lines is the decoder.
func Taxes(lines []stock.OrderLine) []int64 {
	n, blocks := len(lines), 1
	if slices.ContainsFunc(lines, func(l stock.OrderLine) bool { return l.Details() != stock.NoDetails }) {
		blocks += len(stock.NoDetails)
	}
	taxes := make([]int64, blocks*n)
	for i := range lines {
		taxes[i] = lines[i].Tax
		details := lines[i].Details()
		for block := 1; block < blocks; block++ {
			taxes[block*n+i] = details[block-1]
		}
	}
	return taxes
}
