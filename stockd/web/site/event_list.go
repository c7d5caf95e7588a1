package site

import (
	"context"
	"errors"
	"net/url"
	"slices"

	"golang.org/x/sync/errgroup"
)

const (
	eventsPerPage = 24
	listPagesMax  = 40
	othersMax     = 6 // other events on the home event's page
	// stockRequestsMax limits the concurrent availability requests for one page of the list.
	stockRequestsMax = 6
)

var errNoList = errors.New("the API has not returned the event list")

// listPage is one page of the event list.
type listPage struct {
	Events         []event
	Previous, Next int // page numbers, or 0 if there is no such page
}

// openEvents returns the listed events by start time, or nil if the API has not returned them yet.
func (s *shop) openEvents(ctx context.Context) *[]event {
	return s.list.get(eventTTL, func(previous *[]event) *[]event {
		list, err := s.fetchList(ctx)
		if err != nil {
			return previous
		}
		return &list
	})
}

// fetchList loads as many events as the list's pages can show. It omits sales of goods.
func (s *shop) fetchList(ctx context.Context) (list []event, err error) {
	ctx, cancel := withEventTimeout(ctx)
	defer cancel()
	const listedMax = listPagesMax * eventsPerPage
	for path := "/v1/events"; len(list) < listedMax; {
		var page struct {
			Events []event
			Next   string
		}
		if err := s.getJSON(ctx, path, &page); err != nil {
			return nil, err
		}
		for _, e := range page.Events {
			if !e.Goods && !e.Over() {
				e.Description = "" // the list does not show it
				list = append(list, e)
			}
		}
		if page.Next == "" {
			break
		}
		path = "/v1/events?after=" + url.QueryEscape(page.Next)
	}
	return list[:min(len(list), listedMax)], nil
}

func (s *shop) isListed(ctx context.Context, name string) bool {
	list := s.openEvents(ctx)
	return list != nil && slices.ContainsFunc(*list, func(e event) bool { return e.Slug == name || e.ID == name })
}

// listPage returns a page of the list by its number, from 1 to listPagesMax. It returns nil if the API has not returned
// the list yet.
func (s *shop) listPage(ctx context.Context, number int) *listPage {
	return s.listPages[number-1].get(eventTTL, func(previous *listPage) *listPage {
		list := s.openEvents(ctx)
		if list == nil {
			return nil
		}
		rest := (*list)[min(len(*list), (number-1)*eventsPerPage):]
		page := &listPage{Events: s.withStock(ctx, rest[:min(len(rest), eventsPerPage)]), Previous: number - 1}
		if len(rest) > eventsPerPage {
			page.Next = number + 1
		}
		return keepIfEqual(previous, page)
	})
}

// otherEvents returns the next events except the one with the given ID.
func (s *shop) otherEvents(ctx context.Context, id string) []event {
	list := s.openEvents(ctx)
	if list == nil {
		return nil
	}
	others := slices.DeleteFunc(slices.Clone(*list), func(e event) bool { return e.ID == id })
	return s.withStock(ctx, others[:min(len(others), othersMax)])
}

// withStock returns a copy of the events with SoldOut and Upcoming set.
func (s *shop) withStock(ctx context.Context, events []event) []event {
	ctx, cancel := withEventTimeout(ctx)
	defer cancel()
	events = slices.Clone(events)
	var requests errgroup.Group
	requests.SetLimit(stockRequestsMax)
	for i, e := range events {
		requests.Go(func() error {
			events[i].SoldOut, events[i].Upcoming = s.isSoldOut(ctx, e.Slug, e), e.isUpcoming()
			return nil
		})
	}
	_ = requests.Wait() // no function returns an error
	return events
}
