// Package pdf writes tagged PDF documents with text in many writing systems, simple shapes and JPEG images.
//
// Text is ordered by the Unicode bidirectional algorithm, shaped by HarfBuzz and wrapped by the Unicode line breaking
// rules. A document embeds the glyphs that it uses and their Unicode mapping, so its text can be searched, copied and
// read by screen readers.
//
// Lengths are in millimetres from the top left corner of the page, and font sizes are in points. The output is
// deterministic.
package pdf
