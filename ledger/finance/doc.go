// Package finance imports providers' settlement files, closes and signs business days, proves individual postings, and
// exports the accounts.
//
// It writes no postings itself; SQL functions do. Amounts are integers in minor units, never floats.
package finance
