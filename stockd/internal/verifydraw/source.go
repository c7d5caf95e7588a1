package verifydraw

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"ticketrush/room/openlog"
	"ticketrush/stockd/textfile"
)

// drawSource is the file or URL of a published draw.
type drawSource struct {
	ctx  context.Context
	name string
}

// logSource reads a waiting room's transparency log from a directory or from a URL that ends with a slash.
type logSource struct {
	ctx  context.Context
	name string
}

// sources resolves the locations of the published draw and of the room's log. Both can be derived from a room's URL.
// The returned logSource is nil if the log is not to be verified.
func (v *Request) sources(ctx context.Context) (*drawSource, *logSource, error) {
	d, l := v.Draw, v.Log
	if isURL(d) {
		base := strings.TrimSuffix(strings.TrimSuffix(d, "log/draw"), "/") + "/"
		d = base + "log/draw"
		l = cmp.Or(l, base+"log/")
	}
	if l == "" || l == noLog {
		return &drawSource{ctx, d}, nil, nil
	}
	if isURL(l) {
		l = strings.TrimSuffix(l, "/") + "/"
	} else if info, err := os.Stat(l); err != nil || !info.IsDir() {
		return nil, nil, fmt.Errorf("--log: %s is not a directory", l)
	}
	return &drawSource{ctx, d}, &logSource{ctx, l}, nil
}

func isURL(name string) bool {
	return strings.HasPrefix(name, "https://") || strings.HasPrefix(name, "http://")
}

func (s *drawSource) String() string { return s.name }

func (s *drawSource) open() (io.ReadCloser, error) {
	if isURL(s.name) {
		return httpGet(s.ctx, s.name)
	}
	return os.Open(s.name)
}

func (s *logSource) String() string { return s.name }

func (s *logSource) Read(path string) ([]byte, error) {
	if !isURL(s.name) {
		return readFileUpTo(filepath.Join(s.name, filepath.FromSlash(path)), openlog.BundleMax)
	}
	body, err := httpGet(s.ctx, s.name+path)
	if err != nil {
		return nil, err
	}
	defer body.Close()
	return readUpTo(body, s.name+path, openlog.BundleMax)
}

// responseHeaderTimeout limits the wait for response headers. The body has no timeout, because a large draw may
// download slowly.
const responseHeaderTimeout = 30 * time.Second

var publicHTTP = func() *http.Client {
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.ResponseHeaderTimeout = responseHeaderTimeout
	return &http.Client{Transport: transport}
}()

// httpGet returns the response body of a GET request. It returns fs.ErrNotExist for status 404 and 410.
func httpGet(ctx context.Context, address string) (io.ReadCloser, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return nil, err
	}
	res, err := publicHTTP.Do(req)
	if err != nil {
		return nil, err
	}
	switch res.StatusCode {
	case http.StatusOK:
		return res.Body, nil
	case http.StatusNotFound, http.StatusGone:
		err = fmt.Errorf("%s: %w", address, fs.ErrNotExist)
	default:
		err = fmt.Errorf("%s returned %s", address, res.Status)
	}
	res.Body.Close()
	return nil, err
}

// readFileUpTo reads a file, and fails if it is larger than limit bytes.
func readFileUpTo(name string, limit int64) ([]byte, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return readUpTo(f, name, limit)
}

func readUpTo(r io.Reader, name string, limit int64) ([]byte, error) {
	text, err := io.ReadAll(io.LimitReader(r, limit+1))
	if err != nil {
		return nil, err
	}
	if int64(len(text)) > limit {
		return nil, fmt.Errorf("%s has more than %d bytes", name, limit)
	}
	return text, nil
}

// ReadText reads a text file of at most limit bytes, such as a key, receipt or checkpoint, and decodes it to UTF-8.
func ReadText(name string, limit int64) ([]byte, error) {
	text, err := readFileUpTo(name, limit)
	if err == nil {
		text, err = textfile.Decode(text)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return text, nil
}
