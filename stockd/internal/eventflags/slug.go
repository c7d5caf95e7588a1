package eventflags

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"time"

	"golang.org/x/text/unicode/norm"

	"ticketrush/client/shop"
)

var (
	accents = regexp.MustCompile(`\pM`)
	notSlug = regexp.MustCompile(`[^a-z0-9]+`)
)

// MakeSlug derives an ASCII slug from an event's name and the date part of its start time.
func MakeSlug(name, start string) string { return slugify("%.50s %.10s", name, start) }

func slugify(format, name, start string) string {
	plain := accents.ReplaceAllString(norm.NFKD.String(strings.ReplaceAll(strings.ToLower(name), "ß", "ss")), "")
	return strings.Trim(notSlug.ReplaceAllString(fmt.Sprintf(format, plain, start), "-"), "-")
}

// CheckEvent validates the request body for a new event in a dry run. If the slug was derived rather than chosen, and
// belongs to a show with another start, CheckEvent adds the time of day to the slug in body. With the same start, the
// command was probably repeated with other flags, so the conflict stands.
func CheckEvent(ctx context.Context, api *shop.Client, body map[string]any, derived bool) (shop.Event, error) {
	ev, err := api.CheckEvent(ctx, body)
	start, dated := body["starts_at"].(time.Time)
	zone, zoneErr := time.LoadLocation(fmt.Sprint(body["time_zone"]))
	if !derived || !dated || zoneErr != nil || !shop.Is(err, "slug-taken") {
		return ev, err
	}
	other, _ := api.Event(ctx, fmt.Sprint(body["slug"])) // another organiser's draft is not visible
	if at, _ := time.Parse(time.RFC3339, other.StartsAt); at.Equal(start) {
		return ev, err
	}
	body["slug"] = slugify("%.47s %s", fmt.Sprint(body["name"]), start.In(zone).Format("2006-01-02 1504"))
	return api.CheckEvent(ctx, body)
}
