package page

import (
	"bytes"
	"compress/gzip"
	"io"
	"testing"
)

func TestGzipMatchesRender(t *testing.T) {
	t.Parallel()
	p, d := newPage(t), queued()
	var b bytes.Buffer
	for _, d.Lang = range []string{"en", "ja"} {
		if p.Gzip(&b, d) || b.Len() > 0 {
			t.Fatalf("%s: Gzip succeeded before the page was cached", d.Lang)
		}
		for _, d.NextPollMs = range []int64{4321, 0, 1 << 62} {
			want := render(t, p, d)
			if !p.Gzip(&b, d) || b.Len() > len(want)/2 {
				t.Fatalf("%s: %d bytes of %d", d.Lang, b.Len(), len(want))
			}
			r, err := gzip.NewReader(&b)
			if err != nil {
				t.Fatal(err)
			}
			if got, err := io.ReadAll(r); err != nil || string(got) != want {
				t.Errorf("%s, first poll %d: %v\n%s", d.Lang, d.NextPollMs, err, got)
			}
		}
	}
	d.Slow, d.Reference = true, "ABCD-0001"
	if render(t, p, d); p.Gzip(&b, d) {
		t.Error("Gzip served a page with a per-visitor reference")
	}
}
