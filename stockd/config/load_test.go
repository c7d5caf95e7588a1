package config

import (
	"context"
	"errors"
	"net/netip"
	"strings"
	"testing"
)

// testMachine returns a machine with the given interface addresses and a fixed DNS zone.
func testMachine(prefixes string) machine {
	zone := map[string]string{"stockd": "10.1.0.4 10.1.0.5 10.1.0.6", "n1": "127.0.1.1", "n2": "::ffff:10.0.0.12"}
	return machine{
		addrs: func() (list []netip.Prefix, _ error) {
			for text := range strings.FieldsSeq("127.0.0.1/8 ::1/128 fe80::1/64 " + prefixes) {
				list = append(list, netip.MustParsePrefix(text))
			}
			return list, nil
		},
		lookup: func(_ context.Context, _, host string) (list []netip.Addr, _ error) {
			for text := range strings.FieldsSeq(zone[host]) {
				list = append(list, netip.MustParseAddr(text))
			}
			if list == nil {
				return nil, errors.New("no such host")
			}
			return list, nil
		},
	}
}

func TestNodeFindsOwnAddress(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ name, local, join, nodeIP, want string }{
		{"listed in join", "203.0.113.9/24 10.0.0.99/24 10.0.0.12/24", "10.0.0.11:1 10.0.0.12:1", "", "10.0.0.12:7101"},
		{"in the seeds' subnet", "172.17.0.1/16 10.0.0.14/24", "10.0.0.11:1", "", "10.0.0.14:7101"},
		{"name with several addresses", "172.17.0.2/16 10.1.0.5/32", "stockd:1", "", "10.1.0.5:7101"},
		{"name not yet in DNS", "fd00::7/64 100.64.0.7/32", "later:1", "", "100.64.0.7:7101"},
		{"own name maps to loopback", "203.0.113.9/24 10.0.0.11/24", "n1:1 n2:1", "", "10.0.0.11:7101"},
		{"loopback cluster", "10.0.0.11/24", "127.0.0.1:1", "", "127.0.0.1:7101"},
		{"IPv6 only", "fd00::7/64", "", "", "[fd00::7]:7101"},
		{"network", "10.0.0.11/24 10.9.0.11/24", "10.0.0.11:1", "10.9.0.0/16", "10.9.0.11:7101"},
		{"address", "10.0.0.11/24", "", "127.0.0.9", "127.0.0.9:7101"},
		{"ambiguous", "10.0.0.11/24 10.9.0.11/24", "", "", "several suitable addresses, [10.0.0.11 10.9.0.11]"},
		{"wrong network", "10.0.0.11/24", "", "10.9.0.0/16", "is in 10.9.0.0/16; correct the network"},
		{"not an address", "10.0.0.11/24", "", "eth0", `"eth0" is neither`},
		{"wildcard", "10.0.0.11/24", "", "0.0.0.0", `"0.0.0.0" is neither`},
		{"private network not up yet", "203.0.113.9/24", "10.0.0.11:1 100.64.0.7:1", "", "203.0.113.9 is public"},
		{"seeds in another subnet", "10.9.0.14/32", "10.0.0.11:1", "", "10.9.0.14:7101"},
		{"public seeds", "203.0.113.9/32", "198.51.100.1:1", "", "203.0.113.9:7101"},
		{"no network", "", "", "", "no network address"},
	} {
		c := Config{APIAddr: "{ip}:7101", Join: strings.Fields(tc.join), NodeIP: tc.nodeIP}
		c, err := c.withOwnIP(t.Context(), testMachine(tc.local))
		if err == nil && c.APIAddr != tc.want || err != nil && !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%s: got %s, %v; want %s", tc.name, c.APIAddr, err, tc.want)
		}
	}
}

func TestWildcardListenersAdvertiseOwnAddress(t *testing.T) {
	t.Parallel()
	c, err := Load(t.Context(), write(t, "stockd.toml", `api_addr = ":7101"
internal_addr = "0.0.0.0:7301"
gossip_addr = "[::]:7201"
postgres = "host=db"
secrets_file = "s"
internal_key_file = "i"
gossip_key_file = "g"
`), []string{"STOCKD_NODE_IP=127.0.0.9"})
	got := strings.Join([]string{c.APIAddr, c.APIAdvertise, c.InternalAdvertise, c.GossipAdvertise}, " ")
	if err != nil || c.Node == "" || got != ":7101 127.0.0.9:7101 127.0.0.9:7301 127.0.0.9:7201" {
		t.Errorf("node %q, addresses %s, error %v", c.Node, got, err)
	}
}

func TestExplicitAddressesNeedNoDetection(t *testing.T) {
	t.Parallel()
	c := Config{APIAddr: ":7101", APIAdvertise: "n1:80", GossipAddr: ":7201"}
	c, err := c.withOwnIP(t.Context(), testMachine("10.0.0.11/24 10.9.0.11/24"))
	if err != nil || c.APIAdvertise != "n1:80" || c.GossipAdvertise != "" {
		t.Errorf("%q %q %v", c.APIAdvertise, c.GossipAdvertise, err)
	}
}

func TestIgnoresKubernetesServiceVariables(t *testing.T) {
	t.Parallel()
	var environ []string
	for _, service := range []string{"STOCKD", "STOCKD_API", "STOCKD_GOSSIP_2"} {
		for _, v := range []string{"SERVICE_HOST=10.0.0.1", "SERVICE_HOST=fd00::1", "SERVICE_PORT=7101",
			"SERVICE_PORT_GOSSIP_UDP=7201", "PORT=tcp://10.0.0.1:7101", "PORT=udp://[fd00::1]:7201",
			"PORT_7101_TCP=tcp://10.0.0.1:7101", "PORT_7101_TCP_PROTO=tcp", "PORT_7201_UDP_PORT=7201",
			"PORT_9_SCTP_ADDR=10.0.0.1"} {
			environ = append(environ, service+"_"+v)
		}
	}
	if _, err := Read("", environ); err != nil {
		t.Error(err)
	}
	for typo, want := range map[string]string{
		"STOCKD_PORT=7101": "STOCKD_PORT is not", "STOCKD_API_PORT=7101": "STOCKD_API_PORT is not",
		"STOCKD_HOST=10.0.0.1": "STOCKD_HOST is not", "STOCKD_API_ADR=:1": "did you mean STOCKD_API_ADDR?",
		"STOCKD_SECRET=x": "did you mean STOCKD_SECRETS?",
	} {
		if _, err := Read("", append(environ, typo)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", typo, err, want)
		}
	}
}

// TestMistakeIsReportedOnce checks that the error names the mistaken setting, and none whose default derives from it.
func TestMistakeIsReportedOnce(t *testing.T) {
	t.Parallel()
	environ := []string{"STOCKD_POSTGRES=host=db", "STOCKD_SECRETS=s", "STOCKD_INTERNAL_KEY=i", "STOCKD_GOSSIP_KEY=g",
		"STOCKD_NODE_IP=127.0.0.1"}
	for line, want := range map[string]string{
		`api_addr = "${POD_IP}:7101"`:         "own address, or put the whole value in STOCKD_API_ADDR",
		`internal_addr = "$POD_IP:7301"`:      "does not expand",
		`gossip_advertise = "$(POD_IP):7201"`: "does not expand",
		`api_addr = "{host}:7101"`:            "the host must be",
		`api_addr = "http://10.0.0.1:7101"`:   "remove the URL scheme",
		`api_addr = "7101"`:                   "write the host",
		`api_addr = "fd00::1:7101"`:           "in brackets",
		`api_addr = 7101`:                     ":1: api_addr: want one string",
		`api_addr = 10.0.0.1:7101`:            "want one string in double quotes",
		`api_advertise = ":7101"`:             "wildcard",
		`internal_addr = "localhost:7101"`:    "also used by api_addr",
		`gossip_addr = ":7301"`:               "also used by internal_addr",
		`pprof_addr = "127.0.0.1:7201"`:       "also used by gossip_addr",
		`join = "host:7201"`:                  `:1: join: want a list: ["host:7201"]`,
		`join = "a:7201, b:7201"`:             `want a list: ["a:7201", "b:7201"]`,
		`join = [7201]`:                       "want a list of quoted strings",
		`join = ["a:7201,b:7201"]`:            "one address per string",
		`join = ["10.0.0.1"]`:                 "add the port",
		`session_ttl = 3`:                     "want a quoted duration",
		`session_ttl = 3s`:                    "want a quoted duration",
		`session_ttl = "3 seconds"`:           "not a duration with a unit",
		`keep_names = "1m"`:                   "not within 1h to 3650d",
		`sandbox = "true"`:                    "want true or false, without quotes",
		`connections_max = 50,000`:            "without quotes or commas",
		`sandbox_url = "nowhere"`:             "not a URL",
		"[mail]\nserver = \"x\"":              "no sections",
	} {
		_, err := Load(t.Context(), write(t, "stockd.toml", line+"\n"), environ)
		if err == nil {
			t.Errorf("%s: accepted", line)
			continue
		}
		got := strings.TrimPrefix(err.Error(), "invalid configuration:\n")
		if !strings.Contains(got, want) || strings.Contains(got, "\n") ||
			!strings.Contains(got, strings.Trim(strings.Fields(line)[0], "[]")) {
			t.Errorf("%s: got %q, want one error with %q", line, got, want)
		}
	}
}

func TestAcceptedSpellingsStayValid(t *testing.T) {
	t.Parallel()
	c, err := Load(t.Context(), write(t, "stockd.toml", `Node = "a"
linger = 0
reads_per_second = 5
join = ["127.0.0.1:1", "${SEED}:7201"]
internal_addr = "127.0.0.2:7101"
`), []string{"STOCKD_POSTGRES=host=db", "STOCKD_SECRETS=s"})
	if err != nil || c.Node != "a" || c.ReadsPerSecond != 5 {
		t.Fatalf("%+v %v", c, err)
	}
	if w := c.Warnings(); len(w) != 1 || !strings.Contains(w[0], "join contains a variable") {
		t.Errorf("warnings: %q", w)
	}
}
