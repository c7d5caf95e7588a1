package tickets

import (
	"context"
	"fmt"
	"sync"

	lru "github.com/hashicorp/golang-lru/v2"

	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/seller"
	"ticketrush/stockd/mail"
	"ticketrush/stockd/ticket/paper"
)

const cachedImages = 128 // of about 40 kB at most

// imageCache holds reduced pictures and logos by digest. A nil entry is an image that cannot be decoded.
type imageCache struct {
	reducing sync.Mutex // allows one decoded image in memory at a time
	images   *lru.Cache[string, *paper.Image]
}

func newImageCache() *imageCache {
	images, _ := lru.New[string, *paper.Image](cachedImages) // fails only for a size below 1
	return &imageCache{images: images}
}

// get returns a cached image, or loads and reduces it. It returns an error only once for an image that cannot be
// reduced, but retries a failed load on the next call.
func (c *imageCache) get(key string, load func() ([]byte, error),
	reduce func([]byte) (*paper.Image, error)) (*paper.Image, error) {
	if img, ok := c.images.Get(key); ok {
		return img, nil
	}
	c.reducing.Lock()
	defer c.reducing.Unlock()
	if img, ok := c.images.Get(key); ok {
		return img, nil
	}
	file, err := load()
	if err != nil {
		return nil, err
	}
	img, err := reduce(file)
	c.images.Add(key, img)
	return img, err
}

// branding holds an event's seller and images.
type branding struct {
	seller        seller.Profile
	logo, picture *paper.Image
}

// brandingOf returns an event's branding. It omits an image that is unavailable, because tickets work without it.
func (s *Server) brandingOf(ctx context.Context, ev *rest.Event) (b branding, err error) {
	if b.seller, err = s.Sellers.Lookup(ctx, ev.Organiser); err != nil {
		return b, err
	}
	if logo := b.seller.Logo; len(logo) > 0 {
		load := func() ([]byte, error) { return logo, nil }
		if b.logo, err = s.images.get("logo/"+logo.Digest(), load, paper.NewLogo); err != nil {
			s.Log.Warn("tickets omit the seller's logo", "event", ev.Slug, "error", err)
		}
	}
	if digest := ev.About.Picture; digest != "" {
		load := func() ([]byte, error) { return s.Node.PictureGet(ctx, ev.Number, digest) }
		if b.picture, err = s.images.get("picture/"+digest, load, paper.NewPicture); err != nil {
			s.Log.Warn("tickets omit the event's picture", "event", ev.Slug, "error", err)
		}
	}
	return b, nil
}

func (b *branding) applyToTickets(doc *paper.Tickets) {
	theme, _ := seller.NewTheme(b.seller.Colour) // empty without a colour
	doc.Picture = b.picture
	doc.Seller = paper.Seller{Name: b.seller.Name, Address: b.seller.Address, Email: b.seller.Email,
		Colour: theme.Light.Accent, Logo: b.logo}
}

// applyToLetter sets a mail's seller and picture, and the terms and privacy notice of the accepted version. A legal
// page that is a text links to the shop.
func (b *branding) applyToLetter(l *mail.Letter, ev *rest.Event, accepted *seller.Profile) {
	link := func(name string, p seller.Page, version int32) string {
		if p.Text != "" {
			return fmt.Sprintf("/legal/%s?event=%s&version=%d", name, ev.Slug, version)
		}
		return p.URL
	}
	theme, _ := seller.NewTheme(b.seller.Colour) // empty without a colour
	l.Picture = b.picture
	l.Seller = mail.Seller{Name: b.seller.Name, SenderName: b.seller.Sender(), Address: b.seller.Address,
		Email: b.seller.Email, Colour: theme.Light.Fill, OnColour: theme.Light.OnFill, Logo: b.logo,
		TermsURL:   link("terms", accepted.Terms, accepted.Version),
		PrivacyURL: link("privacy", accepted.Privacy, accepted.Version),
		ImprintURL: link("imprint", b.seller.Imprint, b.seller.Version)}
}
