// Package page renders the waiting page and serves its embedded assets, in ten languages. It is independent of Caddy,
// tokens and the queue.
//
// The page has these properties:
//
//   - It uses no third-party resources or event handler attributes. The page from [New] has no inline scripts or
//     styles, and works under [CSP].
//   - The page from [NewBundled], which the edge serves, loads a single file. [Page.CSP] allows its inline elements by
//     their hashes.
//   - All of its files together are under 30 KB compressed, which a test checks.
//   - It works without JavaScript, using forms and an automatic refresh that can be disabled.
//   - An override directory replaces any file by name: page.html, page.css, brand.css, logo.svg, the scripts and
//     locales/<lang>.json. Most brands need only brand.css, to set the variables at the top of page.css.
//
// The scripts poll the room's public frontier document, and compute the position and wait from it and the visitor's
// rank. That is for display only: admission always requires a claim that the room's owner grants.
package page
