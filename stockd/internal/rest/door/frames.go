package door

import (
	"bytes"
	"fmt"
	"image"
	"net/http"
	"time"

	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/ticket/gate/camera"
)

// Frames bypass load shedding, so that they neither take a buyer's slot nor stop during an overload. These limits
// bound their cost instead.
const (
	frameBytesMax   = 256 << 10
	frameSideMax    = 1024
	framesPerSecond = 30 // for each link, which several phones may share
	framesMax       = 64 // in memory on one node
	coresPerDecoder = 4
	// frameLinkTTL is how long frames are accepted without reading their link again. A frame reveals no stored data.
	frameLinkTTL = 10 * time.Second
)

// ReadFrame handles POST /v1/door/frames.
func (s *Server) ReadFrame(w http.ResponseWriter, r *http.Request) error {
	id, err := s.LinkID(r)
	if err != nil {
		return err
	}
	if wait, ok := s.frameRate.Allow(id.String(), 1, s.Now()); !ok {
		return problem.New(problem.RateLimited, "Too many frames. Send fewer, or use one door link for each phone.").
			WithRetryAfter(wait)
	}
	if checked, _ := s.frameLinks.Get(id); s.Now().Sub(checked) > frameLinkTTL {
		ctx, cancel := rest.DetachContext(r.Context())
		defer cancel()
		if _, err := s.openLink(ctx, id); err != nil {
			return err
		}
		s.frameLinks.Add(id, s.Now())
	}
	received, err := acquire(r.Context(), s.receiving)
	if err != nil {
		return err
	}
	defer received()
	frame, _, err := rest.ReadBody(w, r, frameBytesMax, "image/jpeg", "image/png")
	if err != nil {
		return err
	}
	size, _, err := image.DecodeConfig(bytes.NewReader(frame))
	if err != nil || max(size.Width, size.Height) > frameSideMax {
		return problem.InvalidField("", fmt.Sprintf("Send a JPEG or PNG image of at most %d pixels a side.", frameSideMax))
	}
	decoded, err := acquire(r.Context(), s.decoding)
	if err != nil {
		return err
	}
	code, err := camera.Read(frame)
	decoded()
	if err != nil {
		return problem.InvalidField("", "The image is damaged. Send the next frame.").WithCause(err)
	}
	return rest.WriteJSON(w, http.StatusOK, map[string]string{"code": code})
}
