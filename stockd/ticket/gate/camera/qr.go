package camera

import (
	"image"
	"math"
	"slices"

	"github.com/makiuchi-d/gozxing"
	"github.com/makiuchi-d/gozxing/qrcode"
	"github.com/makiuchi-d/gozxing/qrcode/decoder"
	"github.com/makiuchi-d/gozxing/qrcode/detector"
)

// finderPatternsMax limits the candidate finder patterns per frame, because selecting the best three takes cubic time.
const finderPatternsMax = 300

// readQR returns the text of the QR code in a frame, or "". If gozxing's reader fails, as it often does on tilted
// codes, readQR fits its own grid.
func readQR(frame *image.Gray, bitmap *gozxing.BinaryBitmap) string {
	squares := 0
	count := gozxing.ResultPointCallback(func(gozxing.ResultPoint) {
		if squares++; squares > finderPatternsMax {
			panic("too many finder patterns") // the only way to abort gozxing's search
		}
	})
	hints := map[gozxing.DecodeHintType]any{gozxing.DecodeHintType_NEED_RESULT_POINT_CALLBACK: count}
	if found, err := qrcode.NewQRCodeReader().Decode(bitmap, hints); err == nil {
		return found.GetText()
	}
	black, err := bitmap.GetBlackMatrix()
	if err != nil {
		return ""
	}
	squares = 0
	info, err := detector.NewFinderPatternFinder(black, count).Find(nil)
	if err != nil {
		return ""
	}
	g, side := fitQRGrid(frame, black, info)
	if g == nil {
		return ""
	}
	found, err := decoder.NewDecoder().Decode(g.sample(side/2, 0), nil)
	if err != nil {
		return ""
	}
	return found.GetText()
}

// fitQRGrid fits a grid to the code with the given finder patterns. It tries the QR versions near the estimated one and
// returns the best grid and its side length in modules, or nil if no version is plausible.
func fitQRGrid(frame *image.Gray, black *gozxing.BitMatrix, info *detector.FinderPatternInfo) (best *grid, side int) {
	a, b, c := info.GetTopLeft(), info.GetTopRight(), info.GetBottomLeft()
	apart := (gozxing.ResultPoint_Distance(a, b) + gozxing.ResultPoint_Distance(a, c)) / 2
	size := (a.GetEstimatedModuleSize() + b.GetEstimatedModuleSize() + c.GetEstimatedModuleSize()) / 3
	version := int(math.Round((apart/size + 7 - 17) / 4))
	for v := max(version-2, 1); v <= min(version+2, 40); v++ {
		n := 17 + 4*v
		g := &grid{frame: frame, black: black, radius: float64(n/2 - 3), corners: [8]float64{a.GetX(), a.GetY(),
			b.GetX(), b.GetY(), b.GetX() + c.GetX() - a.GetX(), b.GetY() + c.GetY() - a.GetY(), c.GetX(), c.GetY()}}
		marks, last := fixedQRMarks(v)
		if len(last) > 0 {
			g.searchCorner(2, last, 8, 0.5)
		}
		g.refine(marks)
		if g.score = g.contrast(marks); best == nil || g.score > best.score {
			best, side = g, n
		}
	}
	return best, side
}

// fixedQRMarks returns the modules that have the same colour in every QR code of a version. The second result is the
// subset that forms the bottom right alignment pattern.
func fixedQRMarks(version int) (all, last []mark) {
	n := 17 + 4*version
	add := func(x, y int, dark bool) {
		if x >= 0 && y >= 0 && x < n && y < n {
			all = append(all, mark{module{x - n/2, y - n/2}, dark})
		}
	}
	square := func(x, y, reach int, light ...int) {
		for dy := -reach; dy <= reach; dy++ {
			for dx := -reach; dx <= reach; dx++ {
				add(x+dx, y+dy, !slices.Contains(light, max(dx, -dx, dy, -dy)))
			}
		}
	}
	square(3, 3, 4, 2, 4)
	square(n-4, 3, 4, 2, 4)
	square(3, n-4, 4, 2, 4)
	for i := 8; i < n-8; i++ {
		add(i, 6, i%2 == 0)
		add(6, i, i%2 == 0)
	}
	if version == 1 {
		return all, nil
	}
	start := len(all)
	square(n-7, n-7, 2, 1)
	return all, all[start:]
}
