package config

import (
	"errors"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"

	"ticketrush/ledger/finance"
	"ticketrush/pass"
	"ticketrush/stockd/command/failure"
	"ticketrush/stockd/order"
	"ticketrush/stockd/payment"
	"ticketrush/stockd/payment/sandbox"
	"ticketrush/stockd/payment/stripe"
)

// Providers holds the settings of every supported payment provider. To register a provider, add a field that implements
// payment.Settings; its own package defines and validates its settings and secrets.
type Providers struct {
	Stripe  stripe.Settings
	Sandbox sandbox.Settings
}

func (p *Providers) all() (list []payment.Settings) {
	for _, field := range reflect.ValueOf(p).Elem().Fields() {
		list = append(list, field.Addr().Interface().(payment.Settings))
	}
	return list
}

// enabled returns the settings of the enabled providers.
func (p *Providers) enabled() (list []payment.Settings) {
	for _, one := range p.all() {
		if one.On() {
			list = append(list, one)
		}
	}
	return list
}

// Titles maps each provider's name to its display name.
func (p *Providers) Titles() map[string]string {
	titles := map[string]string{}
	for _, one := range p.all() {
		name, title := one.Names()
		titles[name] = title
	}
	return titles
}

// ProviderNames returns the names of all supported providers.
func ProviderNames() (names []string) {
	for _, p := range new(Providers).all() {
		name, _ := p.Names()
		names = append(names, name)
	}
	return names
}

// Settlement returns the settlement file formats of all providers, including disabled ones.
func Settlement() (formats []finance.SettlementFormat) {
	for _, p := range new(Providers).all() {
		formats = append(formats, p.Settlement()...)
	}
	return formats
}

// Paid reports whether any provider other than the sandbox is enabled.
func (p *Providers) Paid() bool {
	return slices.ContainsFunc(p.enabled(), func(one payment.Settings) bool { return one != &p.Sandbox })
}

var providerName = regexp.MustCompile(`^[a-z][a-z0-9_-]{0,31}$`)

func (c Config) checkExternalProviders(reject func(setting, format string, args ...any)) {
	builtIn := append(ProviderNames(), order.Desk, order.MethodFree)
	for _, name := range c.ExternalProviders {
		switch {
		case !providerName.MatchString(name):
			reject("external_providers", "%q is not a valid name: use up to 32 lower-case letters, digits, hyphens and "+
				"underscores, starting with a letter", name)
		case slices.Contains(builtIn, name):
			reject("external_providers", "%q is a built-in provider; choose another name, such as %q", name, "shop-"+name)
		}
	}
}

// node returns the node settings that providers may use.
func (c *Config) node() payment.Node {
	return payment.Node{APIAddr: c.APIAddr, APIAdvertise: c.APIAdvertise, Cluster: c.Cluster, TLSRequired: c.TLSRequired,
		TLSCAFile: c.TLSCAFile}
}

// PayFor returns the effective payment deadline: PaymentDeadline, capped by the limit of each enabled provider.
func (c Config) PayFor() time.Duration {
	wait, _ := c.payFor()
	return wait
}

// payFor is like PayFor, but also returns the display name of the provider that caps the deadline, or "".
func (c Config) payFor() (wait time.Duration, shortest string) {
	wait = time.Duration(c.PaymentDeadline)
	for _, p := range c.enabled() {
		if limit := p.PayForMax(); limit > 0 && limit < wait {
			_, shortest = p.Names()
			wait = limit
		}
	}
	return wait, shortest
}

// openProviders creates the enabled providers, keyed by name.
func (c Config) openProviders(s *secretSource) (map[string]order.Provider, error) {
	providers := map[string]order.Provider{}
	for _, settings := range c.enabled() {
		p, err := settings.Open(c.node(), s)
		var coded *failure.Error
		if err != nil && !errors.As(err, &coded) {
			err = failure.ByMisuse(err)
		}
		if err != nil {
			return nil, err
		}
		providers[p.Name()] = p
	}
	return providers, nil
}

// Live returns the display name of an enabled provider that charges real money, or "" if there is none.
func (s *Secrets) Live() string {
	titles := new(Providers).Titles()
	for name, p := range s.Providers {
		if p, ok := p.(payment.Live); ok && p.Live() {
			return titles[name]
		}
	}
	return ""
}

// secretSource implements payment.Secrets on top of a configuration and the environment.
type secretSource struct {
	paths   map[string]string // values of all string settings, by name
	environ []string
	tokens  *pass.Keyring // nil without a secrets file
}

func (c Config) secretsOf(environ []string, tokens *pass.Keyring) *secretSource {
	s := &secretSource{paths: map[string]string{}, environ: environ, tokens: tokens}
	forEachSetting(&c, func(name string, field reflect.Value) {
		if field.Kind() == reflect.String {
			s.paths[name] = field.String()
		}
	})
	return s
}

// secretVariable returns the name of the environment variable that can hold a secret instead of the file that the given
// setting names.
func secretVariable(setting string) string { return EnvName(strings.TrimSuffix(setting, "_file")) }

// Has reports whether the secret is configured, as a file or an environment variable.
func (s *secretSource) Has(setting string) bool {
	return s.paths[setting] != "" || inEnv(s.environ, secretVariable(setting))
}

// Read returns the secret from its file or environment variable.
func (s *secretSource) Read(setting string) (string, error) {
	text, err := readSecret(setting, s.paths[setting], secretVariable(setting), s.environ)
	return string(text), err
}

// Derive derives a 32-byte key for the given purpose from the secrets file. It returns nil if there is no secrets file.
func (s *secretSource) Derive(use string) []byte {
	if s.tokens == nil {
		return nil
	}
	return s.tokens.Derive(use, 32)
}

// SecretVariables returns the environment variables that can hold the providers' secrets.
func SecretVariables() (names []string) {
	for _, p := range new(Providers).all() {
		walkSettings(reflect.ValueOf(p).Elem(), func(name string, _ reflect.Value) {
			if strings.HasSuffix(name, "_file") {
				names = append(names, secretVariable(name))
			}
		})
	}
	return names
}
