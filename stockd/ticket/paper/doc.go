// Package paper renders ticket codes as QR or Aztec images (SVG, PNG), and tickets and receipts as printable HTML pages
// and PDFs.
//
// The caller supplies all content as UTF-8; the package uses no ledger, clock or network. A PDF omits characters that
// the fonts of package pdf lack. If that leaves a field empty, the PDF refers the reader to the HTML page, which can
// show any writing system.
package paper
