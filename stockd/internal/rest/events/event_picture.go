package events

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"image"
	"image/jpeg"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"

	"golang.org/x/image/webp"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/ticket/paper"
)

const (
	PictureMax  = 1 << 20 // bytes
	picturesMax = 32      // cached per node

	// Every buyer's browser decodes the image, at four bytes per pixel. Tickets have a lower limit; see pictureWarnings.
	pictureSideMax   = 16_384
	picturePixelsMax = 50_000_000
)

// readPicture decodes and validates an image data URL; an empty url means no image. It detects the type from the
// content, and accepts only types that cannot contain scripts.
func readPicture(url string, f *problem.FieldErrors) (body []byte, digest string) {
	if url == "" {
		return []byte{}, ""
	}
	_, data, found := strings.Cut(url, ";base64,")
	body, err := base64.StdEncoding.DecodeString(data)
	switch {
	case !found || err != nil || !strings.HasPrefix(url, "data:"):
		f.Add("/picture", "Send the file itself, as a data URL: data:image/jpeg;base64,….")
	case len(body) > PictureMax:
		f.Add("/picture", "The image has %d kB; the limit is %d kB. Save it as a JPEG about 1600 pixels wide.",
			(len(body)+1023)>>10, PictureMax>>10)
	case !slices.Contains([]string{"image/jpeg", "image/png", "image/webp"}, http.DetectContentType(body)):
		f.Add("/picture", "The file is not a JPEG, PNG or WebP image. Save it in one of these formats.")
	default:
		width, height := imageSize(body)
		if max(width, height) > pictureSideMax || width*height > picturePixelsMax {
			f.Add("/picture", "The image has %d × %d pixels; the limits are %d per side and %d million in total. "+
				"Save it about 1600 pixels wide.", width, height, pictureSideMax, picturePixelsMax/1_000_000)
		}
	}
	return body, strings.Trim(rest.EntityTag(body), `"`)
}

// pictureWarnings returns a warning if tickets and mails cannot show a new image. Such an image is still accepted,
// because earlier releases accepted it and browsers may show it.
func (s *Server) pictureWarnings(file []byte) []string {
	if len(file) == 0 {
		return nil
	}
	s.decodingPicture.Lock()
	defer s.decodingPicture.Unlock()
	if _, err := paper.NewPicture(file); err != nil {
		return []string{fmt.Sprintf("Tickets and mails will be without the picture, because %v.", err)}
	}
	return nil
}

// imageSize returns the dimensions that the header of a JPEG, PNG or WebP declares, or zeros if it has none. It reads
// the PNG and extended WebP headers itself, because their decoders return no dimensions for the largest images.
func imageSize(file []byte) (width, height int64) {
	var header image.Config
	switch {
	case len(file) >= 24 && string(file[12:16]) == "IHDR" && file[0] == 0x89:
		return int64(binary.BigEndian.Uint32(file[16:])), int64(binary.BigEndian.Uint32(file[20:]))
	case len(file) >= 30 && string(file[8:16]) == "WEBPVP8X" && file[0] == 'R':
		// Each side is stored minus one, in three bytes.
		return int64(binary.LittleEndian.Uint32(file[23:])>>8) + 1, int64(binary.LittleEndian.Uint32(file[26:])>>8) + 1
	case file[0] == 'R':
		header, _ = webp.DecodeConfig(bytes.NewReader(file))
	default:
		header, _ = jpeg.DecodeConfig(bytes.NewReader(file))
	}
	return int64(header.Width), int64(header.Height)
}

// picturePath returns the URL path of the event's image, or "" if it has none.
func picturePath(ev *rest.Event) string {
	if ev.About.Picture == "" {
		return ""
	}
	return "/v1/events/" + rest.PrefixEvent + ev.ID.String() + "/picture?v=" + ev.About.Picture
}

// pictureCache caches event images by digest.
type pictureCache struct {
	mu  sync.Mutex
	all map[string][]byte // guarded by mu
}

// picture returns the event's image. It holds the cache's lock while it queries the ledger, so that concurrent requests
// cause one query.
func (s *Server) picture(ctx context.Context, ev *rest.Event) ([]byte, error) {
	c := &s.pictures
	c.mu.Lock()
	defer c.mu.Unlock()
	if body, ok := c.all[ev.About.Picture]; ok {
		return body, nil
	}
	body, err := s.Node.PictureGet(ctx, ev.Number, ev.About.Picture)
	if errors.Is(err, ledger.ErrNotFound) {
		return nil, rest.ErrCatalogStale // the image has just been replaced
	}
	if err != nil {
		return nil, err
	}
	if c.all == nil || len(c.all) == picturesMax {
		c.all = map[string][]byte{}
	}
	c.all[ev.About.Picture] = body
	return body, nil
}

// GetPicture handles GET /v1/events/{ev}/picture.
func (s *Server) GetPicture(w http.ResponseWriter, r *http.Request) error {
	ev, err := s.EventForHolder(r)
	if err != nil {
		return err
	}
	if ev.About.Picture == "" {
		return problem.New(problem.NotFound, "The event has no picture.")
	}
	body, err := s.picture(r.Context(), ev)
	if err != nil {
		return err
	}
	h := w.Header()
	h.Set("Cache-Control", "no-store")
	if ev.Announced() && r.URL.Query().Get("v") == ev.About.Picture {
		h.Set("Cache-Control", "public, max-age=86400, immutable")
	}
	h.Set("Content-Type", http.DetectContentType(body))
	h.Set("Content-Length", strconv.Itoa(len(body)))
	w.Write(body)
	return nil
}
