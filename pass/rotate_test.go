package pass

import (
	"encoding/base64"
	"errors"
	"strings"
	"testing"
)

// TestRotate runs a full rotation and a withdrawal on a keys file with comments.
func TestRotate(t *testing.T) {
	t.Parallel()
	key := base64.StdEncoding.EncodeToString(make([]byte, rootLen))
	text := "# ours\r\n current\t7 " + key + " # of June\r\n"
	states := func(text string) string {
		t.Helper()
		if _, err := ParseKeyring([]byte(text)); err != nil {
			t.Fatalf("%v in %q", err, text)
		}
		var found []string
		for _, line := range keyLine.FindAllStringSubmatch(text, -1) {
			found = append(found, line[2]+" "+line[4])
		}
		return strings.Join(found, ", ")
	}
	step := func(want string, next string, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		if text = next; states(text) != want {
			t.Errorf("the file has %s, want %s", states(text), want)
		}
	}
	next, err := RotateKeysFile(text)
	step("current 7, next 8", next, err)
	next, err = RotateKeysFile(text)
	step("previous 7, current 8", next, err)
	next, err = WithdrawKey(text, 7)
	step("withdrawn 7, current 8", next, err)
	next, err = WithdrawKey(text, 8)
	step("withdrawn 7, withdrawn 8, current 9", next, err)
	next, err = RotateKeysFile(text)
	step("withdrawn 7, withdrawn 8, current 9, next 10", next, err)
	next, err = WithdrawKey(text, 9)
	step("withdrawn 7, withdrawn 8, withdrawn 9, current 10", next, err)
	if !strings.Contains(text, "# ours\r\n") || !strings.Contains(text, key+" # of June") {
		t.Errorf("the comments are gone: %q", text)
	}
	if _, err := WithdrawKey(text, 7); !errors.Is(err, ErrKeys) {
		t.Errorf("withdrawing a key twice: got %v, want ErrKeys", err)
	}
	if _, err := RotateKeysFile("current 255 " + key); !errors.Is(err, ErrKeys) {
		t.Errorf("rotating past ID 255: got %v, want ErrKeys", err)
	}
	if _, err := RotateKeysFile("nonsense"); !errors.Is(err, ErrKeys) {
		t.Errorf("malformed keys file: got %v, want ErrKeys", err)
	}
}
