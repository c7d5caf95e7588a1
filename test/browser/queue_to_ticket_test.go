//go:build browser

package browser

import (
	"bytes"
	"image"
	"image/color"
	"image/draw"
	"image/png"
	"os"
	"testing"

	"github.com/chromedp/chromedp"
)

// TestQueueToTicket follows one buyer from the queue to the tickets. It needs only Postgres and Chromium, so CI runs
// it. If SCREENSHOT names a file, the test also writes the README's image to it.
func TestQueueToTicket(t *testing.T) {
	demo := startDemo(t, "--nodes", "1", "--max-active", "1")
	chromium := startChromium(t)
	shots := screenshotRow{path: os.Getenv("SCREENSHOT")}

	ben := newFan(t, chromium, "Ben", 0)
	ben.do("take the only slot", chromedp.Navigate(demo.Site+"/buy/"), visible("#map .section"))

	ada := newFan(t, chromium, "Ada", 0)
	ada.do("join the queue", chromedp.Navigate(demo.Site+"/buy/"))
	ada.expectText("#heading", "You’re next")
	ada.expectText("#live-text", "Live")
	shots.capture(ada, 400)

	ben.leaveShop(demo)
	ada.until("be admitted", `document.querySelectorAll('#map .section').length > 50`)
	shots.capture(ada, 1050)
	ada.chooseByKeyboard()
	ada.holdChosenSeats()

	ada.do("order", typeText(`[name="name"]`, "Ada Lovelace"), typeText(`[name="email"]`, "ada@example.org"),
		clickPay())
	ada.do("pay in the sandbox", visible("button.pay"), click("button.pay"))
	ada.until("see two tickets with codes",
		`[...document.querySelectorAll('.ticket img')].filter((i) => i.naturalWidth > 0).length === 2`)
	ada.expectText("#receipt", "Total paid")
	ada.checkPage("the tickets")
	shots.capture(ada, 400)
	shots.save(t)
}

const (
	screenshotHeight = 800 // in CSS pixels
	screenshotScale  = 0.8 // image pixels per CSS pixel
	screenshotMargin = 6   // in image pixels
)

// screenshotRow joins screenshots side by side in one PNG file. It does nothing if path is empty.
type screenshotRow struct {
	path   string
	panels []image.Image
}

// capture resizes the fan's viewport to width CSS pixels and adds a screenshot of it.
func (r *screenshotRow) capture(f *fan, width int64) {
	f.t.Helper()
	if r.path == "" {
		return
	}
	f.setScreen(screenProfile{Width: width, Height: screenshotHeight, Scale: screenshotScale, Scheme: "light"})
	data, err := chromedp.Run(f.ctx, chromedp.CaptureScreenshot())
	if err != nil {
		f.t.Fatal(err)
	}
	panel, err := png.Decode(bytes.NewReader(data))
	if err != nil {
		f.t.Fatal(err)
	}
	r.panels = append(r.panels, panel)
}

// save draws the screenshots on a grey background and writes the file, unless the test has failed.
func (r *screenshotRow) save(t *testing.T) {
	t.Helper()
	if r.path == "" || t.Failed() {
		return
	}
	width := screenshotMargin
	for _, panel := range r.panels {
		width += panel.Bounds().Dx() + screenshotMargin
	}
	row := image.NewRGBA(image.Rect(0, 0, width, r.panels[0].Bounds().Dy()+2*screenshotMargin))
	draw.Draw(row, row.Bounds(), image.NewUniform(color.Gray{Y: 0xc8}), image.Point{}, draw.Src)
	corner := image.Pt(screenshotMargin, screenshotMargin)
	for _, panel := range r.panels {
		draw.Draw(row, panel.Bounds().Add(corner), panel, image.Point{}, draw.Src)
		corner.X += panel.Bounds().Dx() + screenshotMargin
	}
	var file bytes.Buffer
	if err := (&png.Encoder{CompressionLevel: png.BestCompression}).Encode(&file, row); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(r.path, file.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
}
