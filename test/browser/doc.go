// Package browser tests the demo end to end in Chromium: the waiting room, seat map, holds, sandbox payments, tickets,
// gate and staff pages.
//
// The tests have the build tag browser. They need the built programs and take many minutes, so `make test` omits them.
// `make browser` installs their dependencies and runs them all; `make browser-walk` runs those of CI. Most
// assertions are about what a user sees: headings, buttons and URLs.
package browser
