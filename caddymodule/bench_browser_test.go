package caddymodule

import (
	"bufio"
	"bytes"
	"crypto/ecdh"
	"crypto/rand"
	"crypto/tls"
	"encoding/base64"
	"fmt"
	"net"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
)

// traffic counts the bytes of TLS connections, as the server sends and receives them.
type traffic struct{ sent, received atomic.Int64 }

type countingConn struct {
	net.Conn
	*traffic
}

func (c countingConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.sent.Add(int64(n))
	return n, err
}

func (c countingConn) Write(p []byte) (int, error) {
	c.received.Add(int64(len(p)))
	return c.Conn.Write(p)
}

// browserConn is an HTTP/2 connection with Chromium's key exchange, settings and headers. It sends one request at a
// time. It is cheaper than net/http's client, whose CPU use would hide the differences between the servers.
type browserConn struct {
	net.Conn
	host    string
	out     *bufio.Writer
	frames  *http2.Framer
	encoder *hpack.Encoder
	block   bytes.Buffer
	stream  uint32 // the next stream's ID
	unacked uint32 // received bytes that the flow control window has not been extended for

	extra   []string          // names and values of headers for every request
	cookies map[string]string // `name=value` by name
	body    []byte            // of the last response, still compressed
}

// visitorCount numbers the visitors, so that each has another network.
var visitorCount atomic.Uint32

// nextVisitorAddress returns a loopback address whose /24 network recurs only after 65,000 calls.
func nextVisitorAddress() net.IP {
	n := visitorCount.Add(1)
	network := 1 + n%65_000
	return net.IPv4(127, byte(network>>8), byte(network), byte(1+n/65_000))
}

// dialBrowser opens a connection with a full TLS handshake.
func dialBrowser(host string, count *traffic) (*browserConn, error) {
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: nextVisitorAddress()}, KeepAlive: -1}
	tcp, err := dialer.Dial("tcp", host)
	if err != nil {
		return nil, err
	}
	conn := tls.Client(countingConn{tcp, count}, &tls.Config{
		NextProtos: []string{"h2"}, CurvePreferences: []tls.CurveID{tls.X25519MLKEM768, tls.X25519},
		ClientSessionCache: tls.NewLRUClientSessionCache(1), // empty, but it makes the server issue a ticket
		InsecureSkipVerify: true,                            // checking the chain would only cost the client
	})
	c := &browserConn{Conn: conn, host: host, out: bufio.NewWriter(conn), stream: 1, cookies: map[string]string{}}
	c.frames, c.encoder = http2.NewFramer(c.out, conn), hpack.NewEncoder(&c.block)
	c.frames.ReadMetaHeaders = hpack.NewDecoder(65536, nil)
	c.frames.SetReuseFrames()
	// Write errors are sticky, and Flush reports them.
	c.out.WriteString(http2.ClientPreface)
	c.frames.WriteSettings(http2.Setting{ID: http2.SettingHeaderTableSize, Val: 65536},
		http2.Setting{ID: http2.SettingEnablePush}, http2.Setting{ID: http2.SettingInitialWindowSize, Val: 6291456},
		http2.Setting{ID: http2.SettingMaxHeaderListSize, Val: 262144})
	c.frames.WriteWindowUpdate(0, 15663105)
	return c, conn.SetDeadline(time.Now().Add(10 * time.Minute))
}

// Chromium's headers, as names and values: those of all requests, and those of each kind.
var (
	chromiumHeaders = []string{"sec-ch-ua", `"Not:A-Brand";v="8", "Chromium";v="156"`, "sec-ch-ua-mobile", "?0",
		"sec-ch-ua-platform", `"Linux"`, "accept-encoding", "gzip, deflate, br, zstd", "accept-language", "en-US,en;q=0.9",
		"user-agent", "Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/156.0.0.0 Safari/537.36"}
	documentHeaders = []string{"accept", "text/html,application/xhtml+xml,application/xml;q=0.9,image/jxl,image/avif," +
		"image/webp,image/apng,*/*;q=0.8,application/signed-exchange;v=b3;q=0.7", "upgrade-insecure-requests", "1",
		"sec-fetch-site", "none", "sec-fetch-mode", "navigate", "sec-fetch-user", "?1", "sec-fetch-dest", "document",
		"priority", "u=0, i"}
	scriptHeaders = []string{"accept", "*/*", "sec-fetch-site", "same-origin", "sec-fetch-mode", "cors",
		"sec-fetch-dest", "script", "priority", "u=1"}
	fetchHeaders = []string{"accept", "application/json", "sec-fetch-site", "same-origin", "sec-fetch-mode", "cors",
		"sec-fetch-dest", "empty", "priority", "u=1, i"}
)

func (c *browserConn) origin() string { return "https://" + c.host }

func (c *browserConn) loadPage() error {
	return c.roundTrip("GET", "/buy/", nil, 202, documentHeaders)
}

func (c *browserConn) loadScript(path string) error {
	return c.roundTrip("GET", path, nil, 200, scriptHeaders, "origin", c.origin(), "referer", c.origin()+"/buy/")
}

// join binds the place to a new device key. It fails unless the place then counts in the queue.
func (c *browserConn) join() error {
	key, err := ecdh.P256().GenerateKey(rand.Reader)
	if err != nil {
		return err
	}
	body := fmt.Appendf(nil, `{"key":%q,"return":"/buy/"}`, base64.RawURLEncoding.EncodeToString(key.PublicKey().Bytes()))
	err = c.roundTrip("POST", "/.wr/v1/demo/join", body, 200, fetchHeaders, "origin", c.origin(),
		"referer", c.origin()+"/buy/", "content-type", "application/json", "content-length", strconv.Itoa(len(body)),
		"cache-control", "no-cache", "pragma", "no-cache", "wr-include", "frontier")
	if err == nil && !bytes.Contains(c.body, []byte(`"settled":true,"frontier":{`)) {
		return fmt.Errorf("want a settled place and the frontier, got %s", c.body)
	}
	return err
}

// poll loads the frontier document. It sends no ETag, because the document changes between a visitor's polls.
func (c *browserConn) poll() error {
	return c.roundTrip("GET", "/.wr/v1/demo/frontier", nil, 200, fetchHeaders, "referer", c.origin()+"/buy/",
		"cache-control", "max-age=5")
}

// roundTrip sends a request and reads its response, which must have the given status.
func (c *browserConn) roundTrip(method, path string, body []byte, status int, kind []string, more ...string) error {
	c.block.Reset()
	target := []string{":method", method, ":authority", c.host, ":scheme", "https", ":path", path}
	for _, pairs := range [][]string{target, chromiumHeaders, kind, more, c.extra} {
		for i := 0; i < len(pairs); i += 2 {
			c.encoder.WriteField(hpack.HeaderField{Name: pairs[i], Value: pairs[i+1]})
		}
	}
	for _, cookie := range c.cookies {
		c.encoder.WriteField(hpack.HeaderField{Name: "cookie", Value: cookie})
	}
	if c.unacked > 1<<22 {
		c.frames.WriteWindowUpdate(0, c.unacked)
		c.unacked = 0
	}
	c.frames.WriteHeaders(http2.HeadersFrameParam{StreamID: c.stream, BlockFragment: c.block.Bytes(), EndHeaders: true,
		EndStream: body == nil})
	if body != nil {
		c.frames.WriteData(c.stream, true, body)
	}
	c.stream += 2
	if err := c.out.Flush(); err != nil {
		return err
	}
	got, err := c.readResponse()
	if err == nil && got != strconv.Itoa(status) {
		return fmt.Errorf("%s %s: status %s, want %d", method, path, got, status)
	}
	return err
}

// readResponse reads frames until a stream ends, and stores the response's cookies and body.
func (c *browserConn) readResponse() (status string, err error) {
	c.body = c.body[:0]
	for ended := false; !ended; {
		frame, err := c.frames.ReadFrame()
		if err != nil {
			return "", err
		}
		switch f := frame.(type) {
		case *http2.SettingsFrame:
			if !f.IsAck() {
				c.frames.WriteSettingsAck()
				c.out.Flush()
			}
		case *http2.MetaHeadersFrame:
			status, ended = f.PseudoValue("status"), f.StreamEnded()
			for _, field := range f.Fields {
				if field.Name == "set-cookie" {
					cookie, _, _ := strings.Cut(field.Value, ";")
					name, _, _ := strings.Cut(cookie, "=")
					c.cookies[name] = cookie
				}
			}
		case *http2.DataFrame:
			c.body, c.unacked, ended = append(c.body, f.Data()...), c.unacked+f.Length, f.StreamEnded()
		case *http2.RSTStreamFrame, *http2.GoAwayFrame:
			return "", fmt.Errorf("unexpected frame %v", f)
		}
	}
	return status, nil
}
