//go:build browser

package browser

import (
	"bytes"
	"crypto/ed25519"
	"fmt"
	"image"
	"image/draw"
	"image/png"
	"log/slog"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
	"github.com/google/uuid"

	"ticketrush/stockd/order"
	"ticketrush/stockd/stock"
	"ticketrush/stockd/ticket/gate"
	symbols "ticketrush/stockd/ticket/paper"
)

// TestCamera scans tickets with a fake camera on the gate page, with and without the browser's BarcodeDetector.
func TestCamera(t *testing.T) {
	qr, aztec := newCode(1), newCode(2)
	chromium := startChromium(t, chromedp.Flag("use-fake-ui-for-media-stream", true),
		chromedp.Flag("use-fake-device-for-media-stream", true),
		chromedp.Flag("use-file-for-fake-video-capture", writeVideo(t, qr, aztec)))
	reader := `window.looks = 0;
		window.BarcodeDetector = class {
			static async getSupportedFormats() { return %s; }
			async detect() { window.looks++; %s; }
		};`
	both := `document.querySelector('#count').textContent === '2'`
	for _, c := range []struct{ name, script, see string }{
		{"without a reader", `delete window.BarcodeDetector`, both},
		{"with a reader of QR codes only", fmt.Sprintf(reader, `['qr_code']`, `return []`), both + ` && looks === 0`},
		{"with a reader that fails", fmt.Sprintf(reader, `['aztec', 'qr_code']`, `throw new Error('no service')`),
			both + ` && looks === 1`},
		{"with a reader", fmt.Sprintf(reader, `['aztec', 'qr_code']`, `return [{rawValue: '`+qr+`'}]`),
			`document.querySelector('#verdict').classList.contains('green') && looks > 20`},
	} {
		f := newFan(t, chromium, "A gate "+c.name, 360)
		script := page.AddScriptToEvaluateOnNewDocumentParams{Source: c.script}
		f.do("open the gate", command(page.AddScriptToEvaluateOnNewDocument, script),
			chromedp.Navigate(cameraGate(t)), click("#start"), visible("#video"))
		f.until("let the tickets in", c.see)
		f.checkPage("the camera")
		if usedServer := f.bytesLoaded("/frame") > 0; usedServer != (c.name != "with a reader") {
			t.Errorf("%s: frames were sent to the server: %v", c.name, usedServer)
		}
		f.do("stop the camera", click("#stop"), hidden("#video"))
	}
}

var (
	cameraKey   = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	cameraEvent = uuid.MustParse("0198f7f5-7f3c-7c52-9c1d-1b6d5f0c2a11")
)

func newCode(seat stock.SeatID) string {
	return order.TicketCode{Event: cameraEvent, Ticket: uuid.New(), Seat: seat,
		ValidFrom: time.Now().Add(-time.Hour), ValidUntil: time.Now().Add(time.Hour)}.Sign(cameraKey)
}

// cameraGate starts a gate server with an empty scan log and returns its URL.
func cameraGate(t *testing.T) string {
	t.Helper()
	now := time.Now()
	b := &gate.Bundle{Format: gate.Format, Event: cameraEvent, Slug: "night", Name: "Night", StartsAt: now,
		ValidFrom: now.Add(-time.Hour), ValidUntil: now.Add(time.Hour), AsOf: now, Names: "none",
		Types: []string{"adult"}, Keys: map[string][]byte{"1": cameraKey.Public().(ed25519.PublicKey)}}
	scans, err := gate.OpenLog(filepath.Join(t.TempDir(), "scans.log"))
	if err != nil {
		t.Fatal(err)
	}
	checker, err := gate.NewChecker("north", b, scans, false)
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "gate.json")
	server := httptest.NewServer(gate.NewServer(checker, path, time.Now, slog.New(slog.DiscardHandler)).Handler())
	t.Cleanup(func() {
		server.Close()
		if err := scans.Close(); err != nil {
			t.Error(err)
		}
	})
	return server.URL
}

// writeVideo writes a video for Chromium's fake camera and returns its path. It shows a QR code and then an Aztec code,
// each followed by blank frames.
func writeVideo(t *testing.T, qr, aztec string) string {
	t.Helper()
	const width, height = 1280, 720
	var out bytes.Buffer
	fmt.Fprintf(&out, "YUV4MPEG2 W%d H%d F4:1 Ip A1:1 C420jpeg\n", width, height)
	colours := bytes.Repeat([]byte{128}, width*height/2) // neutral chroma
	for _, shown := range []struct {
		kind symbols.Symbology
		code string
	}{{symbols.QR, qr}, {}, {symbols.Aztec, aztec}, {}} {
		frame := image.NewGray(image.Rect(0, 0, width, height))
		draw.Draw(frame, frame.Rect, image.White, image.Point{}, draw.Src)
		if shown.code != "" {
			drawn, err := symbols.PNG(shown.kind, shown.code)
			if err != nil {
				t.Fatal(err)
			}
			code, err := png.Decode(bytes.NewReader(drawn))
			if err != nil {
				t.Fatal(err)
			}
			draw.Draw(frame, code.Bounds().Add(image.Pt(300, 60)), code, image.Point{}, draw.Src)
		}
		for range 4 { // one second
			out.WriteString("FRAME\n")
			out.Write(frame.Pix)
			out.Write(colours)
		}
	}
	path := filepath.Join(t.TempDir(), "tickets.y4m")
	if err := os.WriteFile(path, out.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}
