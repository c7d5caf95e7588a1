package venuetime

import (
	"path"
	"sync"
	"time"
)

// locations caches time zones by name, because time.LoadLocation reads a file on each call.
var locations sync.Map

// Location returns the named IANA time zone, or UTC if the name is empty or unknown. It caches only known zones.
func Location(name string) *time.Location {
	if cached, ok := locations.Load(name); ok {
		return cached.(*time.Location)
	}
	location, err := time.LoadLocation(name)
	if err != nil {
		return time.UTC
	}
	if path.Clean(name) == name { // "Europe//Berlin" loads too, and such spellings are unbounded
		locations.Store(name, location)
	}
	return location
}
