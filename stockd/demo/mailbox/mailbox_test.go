package mailbox

import (
	"fmt"
	"testing"
)

func TestBoxIsBounded(t *testing.T) {
	t.Parallel()
	var b Box
	b.add("visitor@example.org", nil)
	for range 2 * mailsMax {
		b.add("fan@example.org", nil)
	}
	if len(b.mails) != perAddressMax+1 || len(b.Mails(" Visitor@example.org")) != 1 {
		t.Errorf("%d mails after a rush", len(b.mails))
	}
	for size, want := range map[int]int{1: mailsMax, bytesMax / 8: 8} {
		raw := make([]byte, size)
		for i := range 2 * mailsMax {
			b.add(fmt.Sprint(i, "@example.org"), raw)
		}
		if len(b.mails) != want {
			t.Errorf("%d mails of %d bytes", len(b.mails), size)
		}
	}
}
