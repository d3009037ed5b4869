package farthing

import (
	"fmt"
	"net"
	"regexp"
	"strings"
)

const redacted = "<redacted>"

var apiKeyPattern = regexp.MustCompile(`^fk_[[:xdigit:]]{16}_[[:xdigit:]]{64}$`)

// Secret is an API key or private key. Printing, logging or serialising it shows "<redacted>".
type Secret string

// Format hides the secret from package fmt.
func (Secret) Format(state fmt.State, _ rune) { fmt.Fprint(state, redacted) }

// MarshalText hides the secret from JSON and structured logs.
func (Secret) MarshalText() ([]byte, error) { return []byte(redacted), nil }

func checkAPIKey(key Secret) error {
	if !apiKeyPattern.MatchString(string(key)) {
		return invalid("the API key is malformed; `farthing api-key create` prints one")
	}
	return nil
}

// checkPlaintextHost refuses a host to which an API key would travel unencrypted over a network.
func checkPlaintextHost(host string) error {
	if !strings.EqualFold(host, "localhost") && !net.ParseIP(host).IsLoopback() {
		return invalid("an API key needs TLS, because %q is not a loopback address", host)
	}
	return nil
}
