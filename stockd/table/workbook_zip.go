package table

import (
	"archive/zip"
	"encoding/xml"
	"errors"
	"math"
	"path"
	"regexp"
	"strings"
)

// archive maps the normalized names of a workbook's parts to their zip entries.
type archive map[string]*zip.File

func partName(name string) string { return strings.ToLower(strings.ReplaceAll(name, `\`, "/")) }

var (
	workbookPart = regexp.MustCompile(`workbook\d*\.xml$`)
	// checkedPart matches the parts whose XML is validated. Images and custom data are never unpacked.
	checkedPart = regexp.MustCompile(`^(xl|docprops)/.*\.xml$|\.rels$|^\[content_types]\.xml$`)

	errDirectorySize = errors.New("the zip directory is too large")
)

// meteredSource limits the bytes read while a zip directory is parsed, because zip.NewReader allocates memory for every
// entry. It fails with errDirectorySize once the budget in the remaining field is exceeded.
type meteredSource struct {
	Source
	remaining int64
}

func (m *meteredSource) ReadAt(p []byte, offset int64) (int, error) {
	if m.remaining -= int64(len(p)); m.remaining < 0 {
		return 0, errDirectorySize
	}
	return m.Source.ReadAt(p, offset)
}

// openArchive checks the declared sizes before anything is unpacked, and then the XML of each part.
func openArchive(src Source, unpackedMax int64) (archive, error) {
	if src.Size() > WorkbookBytesMax {
		return nil, tableError("the workbook has %d MB, at most %d are read: save it as CSV UTF-8",
			src.Size()>>20, WorkbookBytesMax>>20)
	}
	metered := &meteredSource{src, directoryMax} // zip.NewReader allocates for every entry
	zipped, err := zip.NewReader(metered, src.Size())
	if errors.Is(err, errDirectorySize) || err == nil && len(zipped.File) > partsMax {
		return nil, tableError("the workbook has too many parts, at most %d are read: "+
			"delete its pictures and other sheets, or save it as CSV UTF-8", partsMax)
	}
	if err != nil {
		return nil, tableError("the workbook is damaged: save it again")
	}
	metered.remaining = math.MaxInt64
	if err := checkSizes(zipped.File, uint64(unpackedMax)); err != nil {
		return nil, err
	}
	parts, known := archive{}, false
	for _, part := range zipped.File {
		name := partName(part.Name)
		parts[name], known = part, known || workbookPart.MatchString(name)
	}
	if !known {
		return nil, tableError("the file is not an Excel workbook (.xlsx): open it in a spreadsheet and %s", saveAsCSV)
	}
	for _, part := range zipped.File {
		if checkedPart.MatchString(partName(part.Name)) {
			if err := checkXML(part); err != nil {
				return nil, err
			}
		}
	}
	return parts, nil
}

func checkSizes(parts []*zip.File, unpackedMax uint64) error {
	var all, others uint64
	for _, part := range parts {
		name, size := partName(part.Name), min(part.UncompressedSize64, unpackedMax+1) // the sums must not overflow
		all += size
		if !strings.HasPrefix(name, "xl/worksheets/sheet") {
			others += size
		}
		if name == sharedStringsPart && size > sharedStringsMax {
			return errSharedStrings()
		}
	}
	if all > unpackedMax || others > otherPartsMax {
		return tableError("the workbook is too large when it is unpacked (at most %d MB, of which %d MB outside its "+
			"sheets): delete its pictures and other sheets, or save it as CSV UTF-8",
			unpackedMax>>20, min(unpackedMax, otherPartsMax)>>20)
	}
	return nil
}

func errSharedStrings() error {
	return tableError("the workbook has too many different texts: save it as CSV UTF-8")
}

// checkXML rejects a workbook part (zip entry) that is damaged or exceeds a limit, before the caller receives any row.
// It tolerates damage in property and relationship parts: most are never read, and damage in the others is reported
// when they are read.
func checkXML(part *zip.File) error {
	s, err := scanPart(part)
	if err != nil {
		return err
	}
	rows, counted := 0, true // rows with content; formatted empty rows are common
	err = s.each(func(_ *partScanner, element xml.StartElement) error {
		switch element.Name.Local {
		case "row":
			counted = false
		case "v", "is", "f":
			if !counted {
				rows, counted = rows+1, true
			}
		}
		if rows > WorkbookRowsMax {
			return errRows()
		}
		return nil
	})
	if name := partName(part.Name); s.limited || strings.HasPrefix(name, "xl/") && strings.HasSuffix(name, ".xml") {
		return err
	}
	return nil
}

func errRows() error {
	return tableError("a sheet has more than %d rows: save the table as CSV UTF-8", WorkbookRowsMax)
}

// relationships are the parts that a part refers to.
type relationships struct {
	byID   map[string]*zip.File
	byKind map[string]*zip.File // by the last element of the type, such as "styles"
}

// relationships returns the parts that the named workbook part refers to. The empty name selects the archive's root
// relationships.
func (a archive) relationships(name string) (relationships, error) {
	found := relationships{map[string]*zip.File{}, map[string]*zip.File{}}
	directory, file := path.Split(partName(name))
	part := a[directory+"_rels/"+file+".rels"]
	if part == nil {
		return found, nil
	}
	count := 0
	return found, eachElement(part, func(s *partScanner, element xml.StartElement) error {
		if element.Name.Local != "Relationship" {
			return nil
		}
		if count++; count > partsMax {
			return s.errLimit("more than %d relationships", partsMax)
		}
		target := partName(attribute(element, "Target"))
		if !path.IsAbs(target) {
			target = directory + target
		}
		if to := a[strings.TrimPrefix(path.Clean(target), "/")]; to != nil {
			found.byID[attribute(element, "Id")], found.byKind[path.Base(attribute(element, "Type"))] = to, to
		}
		return nil
	})
}
