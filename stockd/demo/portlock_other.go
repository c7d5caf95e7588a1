//go:build !linux

package demo

import "context"

// lockPorts is a no-op on this platform. Two demos that start together may pick the same ports; one then fails.
func lockPorts(context.Context) (release func(), err error) { return func() {}, nil }
