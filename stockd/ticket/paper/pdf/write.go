package pdf

import (
	"bytes"
	"compress/zlib"
	"crypto/sha256"
	"fmt"
	"strings"
	"unicode/utf16"
)

// writer collects the objects of a PDF file, numbered from 1.
type writer struct {
	objects []string
	packer  *zlib.Writer // reused, because it allocates about 1 MB
}

// reserve allocates the number of an object that is filled in later.
func (w *writer) reserve() int {
	w.objects = append(w.objects, "")
	return len(w.objects)
}

func (w *writer) add(object string) int {
	n := w.reserve()
	w.objects[n-1] = object
	return n
}

// stream adds a compressed stream object with the given extra dictionary entries, and returns its object number.
func (w *writer) stream(data []byte, entries string) int {
	var packed bytes.Buffer
	w.packer.Reset(&packed)
	_, _ = w.packer.Write(data) // writing to a buffer cannot fail
	_ = w.packer.Close()
	return w.add(fmt.Sprintf("<</Filter /FlateDecode /Length %d %s>>\nstream\n%s\nendstream",
		packed.Len(), entries, packed.Bytes()))
}

// file serialises the header, objects, cross-reference table and trailer.
func (w *writer) file(root, info int) []byte {
	var out bytes.Buffer
	out.WriteString("%PDF-1.7\n%\xe2\xe3\xcf\xd3\n")
	table := "0000000000 65535 f \n"
	for i, object := range w.objects {
		table += fmt.Sprintf("%010d 00000 n \n", out.Len())
		fmt.Fprintf(&out, "%d 0 obj\n%s\nendobj\n", i+1, object)
	}
	id := sha256.Sum256(out.Bytes())
	start := out.Len()
	fmt.Fprintf(&out, "xref\n0 %d\n%strailer\n<</Size %[1]d /Root %[3]d 0 R /Info %[4]d 0 R /ID [<%[5]x> "+
		"<%[5]x>]>>\nstartxref\n%[6]d\n%%%%EOF\n",
		len(w.objects)+1, table, root, info, id[:16], start)
	return out.Bytes()
}

// hexUTF16 encodes text as hexadecimal UTF-16BE.
func hexUTF16(text string) string {
	var b strings.Builder
	for _, unit := range utf16.Encode([]rune(text)) {
		fmt.Fprintf(&b, "%04X", unit)
	}
	return b.String()
}

func textString(text string) string { return "<FEFF" + hexUTF16(text) + ">" }

// Bytes finishes the document and returns the PDF file. The document cannot be used afterwards.
func (d *Document) Bytes() []byte {
	w := writer{packer: zlib.NewWriter(nil)}
	catalog, pages, structure := w.reserve(), w.reserve(), w.reserve()
	var fonts, images, kids strings.Builder
	for i, s := range d.subsets {
		fmt.Fprintf(&fonts, "/F%d %d 0 R ", i, w.font(s))
	}
	for i, img := range d.images {
		fmt.Fprintf(&images, "/I%d %d 0 R ", i, w.image(img))
	}
	numbers := make([]int, len(d.pages))
	for i, p := range d.pages {
		numbers[i] = w.add(fmt.Sprintf("<</Type /Page /Parent %d 0 R /MediaBox [0 0 %.2f %.2f] /Resources <</Font <<%s>> "+
			"/XObject <<%s>>>> /Contents %d 0 R /StructParents %d /Tabs /S>>",
			pages, PageWidth/point, PageHeight/point, &fonts, &images, w.stream(p.content.Bytes(), ""), i))
		fmt.Fprintf(&kids, "%d 0 R ", numbers[i])
	}
	w.objects[pages-1] = fmt.Sprintf("<</Type /Pages /Kids [%s] /Count %d>>", &kids, len(d.pages))
	w.element(d.root, structure, numbers)
	var parents strings.Builder
	for i, p := range d.pages {
		fmt.Fprintf(&parents, "%d [", i)
		for _, e := range p.marks {
			fmt.Fprintf(&parents, "%d 0 R ", e.object)
		}
		parents.WriteString("] ")
	}
	w.objects[structure-1] = fmt.Sprintf("<</Type /StructTreeRoot /K %d 0 R /ParentTree <</Nums [%s]>>>>", d.root.object,
		&parents)
	w.objects[catalog-1] = fmt.Sprintf("<</Type /Catalog /Pages %d 0 R /StructTreeRoot %d 0 R /MarkInfo <</Marked "+
		"true>> /Lang (%s) /ViewerPreferences <</DisplayDocTitle true>>>>", pages, structure, d.Language)
	made := d.created.Format("(D:20060102150405Z)")
	info := w.add(fmt.Sprintf("<</Title %s /Creator (ticketrush) /Producer (ticketrush) /CreationDate %s /ModDate %[2]s>>",
		textString(d.title), made))
	typesetters.Put(d.setter)
	d.setter = nil
	return w.file(catalog, info)
}

// element adds a structure element and its descendants. pages holds the object number of each page.
func (w *writer) element(e *element, parent int, pages []int) {
	e.object = w.reserve()
	var kids strings.Builder
	for _, k := range e.kids {
		if k.element != nil {
			w.element(k.element, e.object, pages)
			fmt.Fprintf(&kids, "%d 0 R ", k.element.object)
			continue
		}
		fmt.Fprintf(&kids, "<</Type /MCR /Pg %d 0 R /MCID %d>> ", pages[k.page], k.mark)
	}
	more := ""
	switch {
	case e.alt != "":
		more = " /Alt " + textString(e.alt)
	case e.tag == "TH":
		more = " /A <</O /Table /Scope /Column>>"
	}
	w.objects[e.object-1] = fmt.Sprintf("<</Type /StructElem /S /%s /P %d 0 R /K [%s]%s>>", e.tag, parent, &kids, more)
}

// font adds a subset as a Type 0 font with its widths and ToUnicode map, and returns its object number.
func (w *writer) font(s *subset) int {
	file := s.trueType()
	sum := sha256.Sum256(file)
	name := make([]byte, 6) // the subset tag, which must differ between subsets of a font
	for i := range name {
		name[i] = 'A' + sum[i]%26
	}
	name = append(append(name, '+'), s.typeface.name...)
	extents, _ := s.face.FontHExtents()
	scale := em / float64(s.face.Upem())
	descriptor := w.add(fmt.Sprintf("<</Type /FontDescriptor /FontName /%s /Flags 4 /FontBBox [-1000 -500 2000 1500] "+
		"/ItalicAngle 0 /Ascent %.0f /Descent %.0f /CapHeight 700 /StemV 80 /FontFile2 %d 0 R>>",
		name, float64(extents.Ascender)*scale, float64(extents.Descender)*scale,
		w.stream(file, fmt.Sprintf("/Length1 %d", len(file)))))
	var widths, meanings strings.Builder
	for n, g := range s.glyphs {
		fmt.Fprintf(&widths, "%d ", s.width(g.id))
		if g.text != "" {
			fmt.Fprintf(&meanings, "1 beginbfchar <%04x> <%s> endbfchar\n", n, hexUTF16(g.text))
		}
	}
	unicode := w.stream([]byte("/CIDInit /ProcSet findresource begin 12 dict begin begincmap\n/CIDSystemInfo "+
		"<</Registry (Adobe) /Ordering (UCS) /Supplement 0>> def\n"+
		"/CMapName /Adobe-Identity-UCS def /CMapType 2 def\n1 begincodespacerange <0000> <FFFF> "+
		"endcodespacerange\n"+meanings.String()+
		"endcmap CMapName currentdict /CMap defineresource pop end end"), "")
	letters := w.add(fmt.Sprintf("<</Type /Font /Subtype /CIDFontType2 /BaseFont /%s /CIDSystemInfo <</Registry (Adobe) "+
		"/Ordering (Identity) /Supplement 0>> /FontDescriptor %d 0 R /W [0 [%s]] /CIDToGIDMap /Identity>>", name, descriptor,
		&widths))
	return w.add(fmt.Sprintf("<</Type /Font /Subtype /Type0 /BaseFont /%s /Encoding /Identity-H /DescendantFonts [%d 0 "+
		"R] /ToUnicode %d 0 R>>", name, letters, unicode))
}
