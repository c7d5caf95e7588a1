//go:build browser

package browser

import (
	"encoding/base64"
	"fmt"

	"github.com/chromedp/chromedp"

	symbols "ticketrush/stockd/ticket/paper"
)

// fakeCameraScript replaces the camera with a canvas, on which fakeCamera.show draws an image. It also records the
// torch, vibration and wake lock requests.
const fakeCameraScript = `{
	const canvas = Object.assign(document.createElement('canvas'), {width: 640, height: 480});
	const draw = () => {
		const context = canvas.getContext('2d');
		context.fillStyle = '#555';
		context.fillRect(0, 0, 640, 480);
		if (fakeCamera.image) context.drawImage(fakeCamera.image, 120, 40, 400, 400);
	};
	window.fakeCamera = {code: '', frames: 0, vibrations: [], async show(code, png) {
		this.image = png && await createImageBitmap(new Blob([Uint8Array.from(atob(png), (c) => c.charCodeAt(0))]));
		this.code = code;
		draw();
	}};
	delete window.BarcodeDetector;
	navigator.vibrate = (pattern) => fakeCamera.vibrations.push(String(pattern));
	if (navigator.wakeLock) navigator.wakeLock.request = async () => { fakeCamera.awake = true; return {release() {}}; };
	if (navigator.mediaDevices) navigator.mediaDevices.getUserMedia = async ({video}) => {
		if (fakeCamera.error) throw new DOMException('', fakeCamera.error);
		fakeCamera.facing = video.facingMode;
		const stream = canvas.captureStream();
		Object.assign(stream.getVideoTracks()[0], {getCapabilities: () => ({torch: true}),
			async applyConstraints({advanced}) { fakeCamera.torch = advanced[0].torch; }});
		fakeCamera.timer ??= setInterval(draw, 200);
		return stream;
	};
}`

// barcodeDetectorScript supplies a BarcodeDetector, which Chromium lacks on Linux. It reads the fake camera's code.
const barcodeDetectorScript = `window.BarcodeDetector = class {
	static async getSupportedFormats() { return ['aztec', 'qr_code']; }
	async detect() { fakeCamera.frames++; return fakeCamera.code ? [{rawValue: fakeCamera.code}] : []; }
};`

// doorPhone is a phone on which door staff use the scanner page with a fake camera.
type doorPhone struct{ *fan }

// openScanner opens a door link and starts the camera. The server decodes its frames, unless scripts includes
// barcodeDetectorScript.
func openScanner(f *fan, link string, scripts ...string) doorPhone {
	f.t.Helper()
	f.do("get a camera", injectScript(fakeCameraScript))
	for _, script := range scripts {
		f.do("prepare the browser", injectScript(script))
	}
	f.do("open the door link", chromedp.Navigate(link))
	p := doorPhone{f}
	p.startCamera()
	return p
}

func (p doorPhone) startCamera() {
	p.t.Helper()
	p.do("start the camera", visible("#camera-start"), click("#camera-start"), visible("#video"))
}

// holdUp puts a code in front of the camera and leaves it there.
func (p doorPhone) holdUp(kind symbols.Symbology, code string) {
	p.t.Helper()
	png, err := symbols.PNG(kind, code)
	if err != nil {
		p.t.Fatal(err)
	}
	p.clearVerdict()
	eval[any](p.fan, fmt.Sprintf(`fakeCamera.show(%q, %q).then(() => null)`, code, base64.StdEncoding.EncodeToString(png)))
}

// takeAway removes the code from the camera's view, and waits until the page would scan it again.
func (p doorPhone) takeAway() {
	p.t.Helper()
	eval[any](p.fan, `fakeCamera.show('', '').then(() => null)`)
	p.until("see no code", `document.querySelector('#viewfinder').dataset.code !== 'true'`)
}

// scanTicket shows a code to the camera, expects the verdict's headline, and takes the code away.
func (p doorPhone) scanTicket(code, headline string) {
	p.t.Helper()
	p.holdUp(symbols.QR, code)
	p.expectVerdict(headline)
	p.takeAway()
}

// typeCode types a code like a hardware scanner, and expects the verdict's headline.
func (p doorPhone) typeCode(code, headline string) {
	p.t.Helper()
	p.clearVerdict()
	eval[any](p.fan, fmt.Sprintf(`[...%q, 'Enter'].forEach((key) =>
		document.body.dispatchEvent(new KeyboardEvent('keydown', {key, bubbles: true}))) ?? null`, code))
	p.expectVerdict(headline)
}

// setDirection switches to "in" or "out".
func (p doorPhone) setDirection(direction string) {
	p.t.Helper()
	p.do("switch to "+direction, click("#direction-"+direction+" input"))
}

// clearVerdict lets expectVerdict tell the next verdict from the current one.
func (p doorPhone) clearVerdict() {
	p.t.Helper()
	eval[bool](p.fan, `delete document.querySelector('#verdict').dataset.result`)
}

// expectVerdict waits for a verdict and checks its headline.
func (p doorPhone) expectVerdict(headline string) {
	p.t.Helper()
	p.until("get a verdict", `![undefined, 'checking'].includes(document.querySelector('#verdict').dataset.result)`)
	if got := eval[string](p.fan, `document.querySelector('#verdict-title').textContent`); got != headline {
		p.t.Fatalf("%s: the verdict is %q, want %q\n%s", p.name, got, headline, p.describePage())
	}
}
