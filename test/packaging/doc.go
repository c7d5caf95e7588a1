// Package packaging tests version numbers, and the Debian package in a separate root with its own dpkg and systemd.
// Run `make test-package` for the tests of the package.
package packaging
