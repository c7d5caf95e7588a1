//go:build browser

package browser

import (
	"testing"

	"github.com/chromedp/chromedp"
)

// arabicName ends with a number: one that follows it in a sentence must not become a part of it.
const arabicName = "حفلة 2027"

// TestUnpaid leaves the bank without paying, and has the bank decline until the order has no try left.
func TestUnpaid(t *testing.T) {
	demo := startDemo(t, "--nodes", "1", "--no-edge", "--no-mail")
	chromium := startChromium(t)
	shop := clubNight(t, demo, "club", map[string]any{"name": arabicName})
	t.Run("leaves the bank", func(t *testing.T) {
		leavesTheBank(t, shop,
			newFan(t, chromium, "Ada leaves the bank", 390))
	})
	t.Run("goes back", func(t *testing.T) { goesBack(t, shop, newFan(t, chromium, "Dora goes back", 390)) })
	t.Run("the last try", func(t *testing.T) { fails(t, shop, newFan(t, chromium, "Ben is declined", 0)) })
	t.Run("without local storage", func(t *testing.T) {
		findsByCookies(t, shop,
			newFan(t, chromium, "Cleo comes back", 390))
	})
}

// toTheBank takes the best seats and begins to pay for them.
func (f *fan) toTheBank(shop place) {
	f.t.Helper()
	f.do("take seats", chromedp.Navigate(shop.Site+"/buy/"), seen("#best"), click("#find"), seen("#held"))
	f.do("go to the bank", write(`[name="name"]`, "Ada"), write(`[name="email"]`, "ada@example.org"),
		click("#pay"), seen("button.pay"))
}

// waysOut are the buttons of an order that is not paid.
func (f *fan) waysOut(first string) {
	f.t.Helper()
	got := texts(f, "#buttons > *")
	if len(got) != 3 || got[0] != first || got[1] != "Choose other seats" || got[2] != "Release these seats" {
		f.t.Errorf("%s can %q", f.name, got)
	}
}

func leavesTheBank(t *testing.T, shop place, ada *fan) {
	const leave = `a[href*="payment=cancelled"]`
	ada.toTheBank(shop)
	ada.do("leave it", click(leave))
	ada.says("#heading", "You haven’t paid yet")
	ada.waysOut("Pay now")
	ada.reviewed("back without paying")
	ada.do("pay after all", click("#buttons .primary"), seen("button.pay"))
	ada.do("look at the order by its address", chromedp.Navigate(shop.Site+"/tickets"))
	ada.says("#heading", "We’re waiting for your bank")
	ada.waysOut("Continue at your bank")
	ada.reviewed("an order at the bank")
	ada.do("want other seats", click("#buttons .quiet"), seen("#best"))
	if !ask[bool](ada, `document.querySelector('#notice').hidden && document.querySelector('#held').hidden`) {
		t.Errorf("the shop still has the order: %s", ada.picture())
	}
	ada.toTheBank(shop)
	ada.do("leave again", click(leave))
	ada.says("#heading", "You haven’t paid yet")
	ada.do("let the seats go", click("#buttons .quiet:last-child"))
	ada.says("#heading", "Order cancelled")
	ada.reviewed("an order that was left")
}

// goesBack presses the browser's Back at the bank, which brings the shop as it was left, and takes other seats there.
func goesBack(t *testing.T, shop place, dora *fan) {
	dora.toTheBank(shop)
	ask[any](dora, `void history.back()`)
	dora.says("#notice", "You have an unfinished order.")
	// Chromium's own clicks do not reach a page that it brings back.
	ask[any](dora, `void document.querySelector('#find').click()`)
	dora.until("hold other seats", `!document.querySelector('#held').hidden`)
	if ask[bool](dora, `document.querySelector('#pay').disabled`) {
		t.Errorf("the other seats cannot be paid for: %s", dora.picture())
	}
	ask[any](dora, `void document.querySelector('#release').click()`)
	dora.until("let them go", `document.querySelector('#held').hidden`)
}

func fails(t *testing.T, shop place, ben *fan) {
	ben.toTheBank(shop)
	decline := func() { ben.do("be declined", seen("button.pay"), click(`button[value="decline"]`)) }
	for decline(); ; decline() {
		ben.until("read how it went", `document.querySelector('#heading')?.textContent.includes('payment') && `+
			`document.querySelector('#buttons .primary') !== null`)
		if ask[string](ben, `document.querySelector('#heading').textContent`) != "The bank declined the payment" {
			break
		}
		ben.waysOut("Try again")
		last := ask[bool](ben, `document.querySelector('#lead').textContent.includes('You can try once more.')`)
		ben.do("try again", click("#buttons .primary"), seen("button.pay"))
		if announced := ask[bool](ben, `document.querySelector('.last') !== null`); announced != last {
			t.Errorf("the order's page says that one try is left: %t, the bank's: %t", last, announced)
		}
	}
	ben.says("#heading", "The payment failed")
	ben.says("#lead", "That was the last try")
	ben.waysOut("Book these seats again")
	ben.reviewed("no try is left")
	places := texts(ben, "#receipt dd")
	ben.do("book the seats again", click("#buttons .primary"), seen("#held"))
	if held := texts(ben, "#held-items .cost"); len(held) != 1 || held[0] != "2 × €50.00" {
		t.Errorf("held are %q, the order was for %q", held, places)
	}
	ben.do("pay", write(`[name="name"]`, "Ben"), write(`[name="email"]`, "ben@example.org"), click("#pay"),
		seen("button.pay"), click(`button[value="success"]`), seen(".ticket img"))
}

// findsByCookies finds an order and a ticket from a friend after the browser cleared its storage.
func findsByCookies(t *testing.T, shop place, cleo *fan) {
	cleo.toTheBank(shop)
	cleo.do("pay", click(`button[value="success"]`), seen(".ticket img"))
	cleo.says("#lead", "they aren’t emailed")
	friend := cleo.offers()
	dora := cleo.secondTab("Cleo accepts it herself")
	dora.do("accept the ticket", chromedp.Navigate(friend), seen(".ticket .seat"),
		click("#buttons .primary"), seen(".ticket img"))
	ask[any](cleo, `void (localStorage.clear(), sessionStorage.clear())`)
	cleo.do("come again without the storage", chromedp.Navigate(shop.Site+"/tickets"), seen(".known"))
	if got := texts(cleo, ".known"); len(got) != 2 {
		t.Errorf("found are %q", got)
	}
	if title := ask[string](cleo, `document.title`); title != "Your tickets · "+arabicName {
		t.Errorf("the tab says %q", title)
	}
	cleo.until("read the number of tickets behind the name", `(() => {
		const text = document.querySelector('.known:last-child a').firstChild;
		const [year, tickets] = ['2027', '2 tickets'].map((words) => {
			const range = document.createRange();
			range.setStart(text, text.data.indexOf(words));
			range.setEnd(text, text.data.indexOf(words) + 1);
			return range.getBoundingClientRect().left;
		});
		return year < tickets; })()`)
	cleo.reviewed("orders and tickets of this browser")
}
