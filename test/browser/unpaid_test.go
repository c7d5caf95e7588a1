//go:build browser

package browser

import (
	"testing"

	"github.com/chromedp/chromedp"
)

// arabicName ends with a number, to test that bidirectional layout keeps it apart from a number that follows.
const arabicName = "حفلة 2027"

// TestUnpaid checks orders whose payment is abandoned, or declined until no attempt remains.
func TestUnpaid(t *testing.T) {
	demo := startDemo(t, "--nodes", "1", "--no-edge", "--no-mail")
	chromium := startChromium(t)
	shop := startClubShop(t, demo, "club", map[string]any{"name": arabicName})
	t.Run("leaves the bank", func(t *testing.T) {
		testAbandonedPayment(t, shop,
			newFan(t, chromium, "Ada leaves the bank", 390))
	})
	t.Run("goes back", func(t *testing.T) { testBackButton(t, shop, newFan(t, chromium, "Dora goes back", 390)) })
	t.Run("the last try", func(t *testing.T) {
		testLastPaymentAttempt(t, shop, newFan(t, chromium, "Ben is declined", 0))
	})
	t.Run("without local storage", func(t *testing.T) {
		testOrdersFromCookies(t, shop,
			newFan(t, chromium, "Cleo comes back", 390))
	})
}

// orderBestSeats holds the best available seats and continues to the payment page.
func (f *fan) orderBestSeats(shop demoInfo) {
	f.t.Helper()
	f.do("take seats", chromedp.Navigate(shop.Site+"/buy/"), visible("#best"), click("#find"), visible("#held"))
	eval[any](f, `void document.forms.buyer.reset()`) // the form keeps the input of an unpaid order
	f.do("go to the bank", typeText(`[name="name"]`, "Ada"), typeText(`[name="email"]`, "ada@example.org"),
		clickPay(), visible("button.pay"))
}

// checkUnpaidButtons checks the three buttons of an unpaid order; first is the label of the first.
func (f *fan) checkUnpaidButtons(first string) {
	f.t.Helper()
	got := texts(f, "#buttons > *")
	if len(got) != 3 || got[0] != first || got[1] != "Choose other seats" || got[2] != "Release these seats" {
		f.t.Errorf("%s has the buttons %q", f.name, got)
	}
}

func testAbandonedPayment(t *testing.T, shop demoInfo, ada *fan) {
	const leave = `a[href*="payment=cancelled"]`
	ada.orderBestSeats(shop)
	ada.do("leave it", click(leave))
	ada.expectText("#heading", "You haven’t paid yet")
	ada.checkUnpaidButtons("Pay now")
	ada.auditShopPage("back without paying")
	ada.do("pay after all", click("#buttons .primary"), visible("button.pay"))
	ada.do("look at the order by its address", chromedp.Navigate(shop.Site+"/tickets"))
	ada.expectText("#heading", "We’re waiting for your bank")
	ada.checkUnpaidButtons("Continue at your bank")
	ada.auditShopPage("an order at the bank")
	ada.do("want other seats", click("#buttons .quiet"), visible("#best"))
	if !eval[bool](ada, `document.querySelector('#notice').hidden && document.querySelector('#held').hidden`) {
		t.Errorf("the shop still has the order: %s", ada.describePage())
	}
	ada.orderBestSeats(shop)
	ada.do("leave again", click(leave))
	ada.expectText("#heading", "You haven’t paid yet")
	ada.do("let the seats go", click("#buttons .quiet:last-child"))
	ada.expectText("#heading", "Order cancelled")
	ada.auditShopPage("an order that was left")
}

// testBackButton goes back from the payment page, which restores the shop from the back/forward cache, and holds other
// seats.
func testBackButton(t *testing.T, shop demoInfo, dora *fan) {
	dora.orderBestSeats(shop)
	eval[any](dora, `void history.back()`)
	dora.expectText("#notice", "You have an unfinished order.")
	// Chromium's synthetic clicks do not reach a page restored from that cache.
	eval[any](dora, `void document.querySelector('#find').click()`)
	dora.until("hold other seats", `!document.querySelector('#held').hidden`)
	if eval[bool](dora, `document.querySelector('#pay').disabled`) {
		t.Errorf("the other seats cannot be paid for: %s", dora.describePage())
	}
	eval[any](dora, `void document.querySelector('#release').click()`)
	dora.until("let them go", `document.querySelector('#held').hidden`)
}

func testLastPaymentAttempt(t *testing.T, shop demoInfo, ben *fan) {
	ben.orderBestSeats(shop)
	decline := func() { ben.do("be declined", visible("button.pay"), click(`button[value="decline"]`)) }
	for decline(); ; decline() {
		ben.until("read how it went", `document.querySelector('#heading')?.textContent.includes('payment') && `+
			`document.querySelector('#buttons .primary') !== null`)
		if eval[string](ben, `document.querySelector('#heading').textContent`) != "The bank declined the payment" {
			break
		}
		ben.checkUnpaidButtons("Try again")
		last := eval[bool](ben, `document.querySelector('#lead').textContent.includes('You can try once more.')`)
		ben.do("try again", click("#buttons .primary"), visible("button.pay"))
		if announced := eval[bool](ben, `document.querySelector('.last') !== null`); announced != last {
			t.Errorf("the order's page says that one try is left: %t, the bank's: %t", last, announced)
		}
	}
	ben.expectText("#heading", "The payment failed")
	ben.expectText("#lead", "That was the last try")
	ben.checkUnpaidButtons("Book these seats again")
	ben.auditShopPage("no try is left")
	places := texts(ben, "#receipt dd")
	ben.do("book the seats again", click("#buttons .primary"), visible("#held"))
	if held := texts(ben, "#held-items .cost"); len(held) != 1 || held[0] != "2 × €50.00" {
		t.Errorf("the hold has %q, the order had %q", held, places)
	}
	ben.do("pay with the details that the form has kept", clickPay(), visible("button.pay"),
		click(`button[value="success"]`), visible(".ticket img"))
}

// testOrdersFromCookies finds an order and a transferred ticket after the browser's local storage is cleared.
func testOrdersFromCookies(t *testing.T, shop demoInfo, cleo *fan) {
	cleo.orderBestSeats(shop)
	cleo.do("pay", click(`button[value="success"]`), visible(".ticket img"))
	cleo.expectText("#lead", "they aren’t emailed")
	friend := cleo.offerTicket()
	dora := cleo.secondTab("Cleo accepts it herself")
	dora.do("accept the ticket", chromedp.Navigate(friend), visible(".ticket .seat"),
		click("#buttons .primary"), visible(".ticket img"))
	eval[any](cleo, `void (localStorage.clear(), sessionStorage.clear())`)
	cleo.do("come again without the storage", chromedp.Navigate(shop.Site+"/tickets"), visible(".known"))
	if got := texts(cleo, ".known"); len(got) != 2 {
		t.Errorf("found %q, want two entries", got)
	}
	if title := eval[string](cleo, `document.title`); title != "Your tickets · "+arabicName {
		t.Errorf("the title is %q", title)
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
	cleo.auditShopPage("orders and tickets of this browser")
}
