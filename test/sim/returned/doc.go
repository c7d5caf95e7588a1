// Package returned simulates the waitlist at the end of a sale: all tickets are held, some are released, and demand
// exceeds supply. Some buyers are snipers, bots that poll twenty times a second.
//
// It runs the waitlist (stockd/returns) and the segments (stockd/stock) unmodified, and simulates the clocks, the
// network, commits and buyers. A run is single-threaded and determined by its seed.
//
// At each hold, check.go verifies that no seat bypasses an earlier buyer who has been polling for a second, is still
// present, and could have used it. A run also measures the tickets per sniper and per fan.
package returned
