// Package money converts decimal text to integer minor units and back: 12.34 EUR is 1234, 1234 JPY is 1234, 1.234 KWD
// is 1234.
//
// Amounts are never floats. Text that is not an exact amount in minor units is an error: Parse does not round, truncate
// or guess. It rejects thousands separators and decimal commas; the readers of files with them convert them first.
//
// The package imports nothing of this module.
package money
