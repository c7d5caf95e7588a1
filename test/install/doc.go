// Package install tests docs/operate/install.md by running its commands. Run it with `make test-install`.
package install
