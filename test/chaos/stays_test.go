package chaos

import (
	"strings"
	"testing"

	"ticketrush/room"
)

// TestStays checks that stayLog accepts valid admission sequences and detects each kind of violation.
func TestStays(t *testing.T) {
	t.Parallel()
	in := func(admitted, expires int64, renewal uint16) room.Session {
		return room.Session{Admitted: admitted, Expires: expires, Renewal: renewal}
	}
	a, b, c := room.Tid{1}, room.Tid{2}, room.Tid{3}
	for name, is := range map[string]struct {
		wantErr string // substring of the expected error, or "" for none
		do      func(s *stayLog) error
	}{
		"slot reused after the grace": {"", func(s *stayLog) error {
			_ = s.recordAdmission(a, in(0, 100, 0))
			_ = s.recordAdmission(b, in(0, 100, 0))
			return s.recordAdmission(c, in(110, 200, 0))
		}},
		"before the grace is over": {"3 people", func(s *stayLog) error {
			_ = s.recordAdmission(a, in(0, 100, 0))
			_ = s.recordAdmission(b, in(0, 100, 0))
			return s.recordAdmission(c, in(109, 200, 0))
		}},
		"after a leave": {"", func(s *stayLog) error {
			_ = s.recordAdmission(a, in(0, 100, 0))
			_ = s.recordAdmission(b, in(0, 100, 0))
			s.recordLeave(a, 50)
			return s.recordAdmission(c, in(50, 200, 0))
		}},
		"before a leave": {"3 people", func(s *stayLog) error {
			_ = s.recordAdmission(a, in(0, 100, 0))
			_ = s.recordAdmission(b, in(0, 100, 0))
			s.recordLeave(a, 50)
			return s.recordAdmission(c, in(49, 200, 0))
		}},
		"longer by a renewal": {"3 people", func(s *stayLog) error {
			_ = s.recordAdmission(a, in(0, 100, 0))
			_ = s.recordAdmission(b, in(0, 100, 0))
			_ = s.renewed(a, in(0, 150, 1))
			_ = s.renewed(b, in(0, 150, 1))
			return s.recordAdmission(c, in(120, 200, 0))
		}},
		"duplicate response": {"", func(s *stayLog) error {
			_ = s.recordAdmission(a, in(0, 100, 0))
			return s.recordAdmission(a, in(0, 100, 0))
		}},
		"admitted twice": {"two passes", func(s *stayLog) error {
			_ = s.recordAdmission(a, in(0, 100, 0))
			return s.recordAdmission(a, in(99, 200, 0))
		}},
		"readmitted after expiry": {"", func(s *stayLog) error {
			_ = s.recordAdmission(a, in(0, 100, 0))
			return s.recordAdmission(a, in(100, 200, 0))
		}},
		"renewal of another session": {"is renewed as", func(s *stayLog) error {
			_ = s.recordAdmission(a, in(0, 100, 0))
			return s.renewed(a, in(5, 200, 1))
		}},
		"renewal shortens the pass": {"is renewed as", func(s *stayLog) error {
			_ = s.recordAdmission(a, in(0, 100, 0))
			return s.renewed(a, in(0, 99, 1))
		}},
		"forgotten": {"does not know", func(s *stayLog) error {
			_ = s.recordAdmission(a, in(0, 100, 0))
			return s.checkUnknown(a, 99)
		}},
		"ended": {"", func(s *stayLog) error { _ = s.recordAdmission(a, in(0, 100, 0)); return s.checkUnknown(a, 100) }},
		"left and forgotten": {"", func(s *stayLog) error {
			_ = s.recordAdmission(a, in(0, 100, 0))
			s.recordLeave(a, 50)
			return s.checkUnknown(a, 60)
		}},
		"the frontier advances": {"", func(s *stayLog) error {
			return s.checkSync(1, [2]uint64{5, 5}, &room.Answer{Edition: 1, Frontier: [2]uint64{6, 5}})
		}},
		"the frontier goes back": {"went back", func(s *stayLog) error {
			return s.checkSync(1, [2]uint64{5, 5}, &room.Answer{Edition: 1, Frontier: [2]uint64{5, 4}})
		}},
		"another edition": {"edition 2",
			func(s *stayLog) error { return s.checkSync(1, [2]uint64{5, 5}, &room.Answer{Edition: 2}) }},
	} {
		s := newStayLog(2, 10)
		err := is.do(s)
		if err == nil {
			err = s.check()
		}
		if (err == nil) != (is.wantErr == "") || err != nil && !strings.Contains(err.Error(), is.wantErr) {
			t.Errorf("%s: %v, want %q", name, err, is.wantErr)
		}
	}
}
