package farthing

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
)

// PayoutsOptions configures [Payouts].
type PayoutsOptions struct {
	// Gateway is the URL of `farthing gateway`. It must use https unless its host is loopback.
	Gateway string
	APIKey  Secret
	// CA has the PEM certificates to trust. The default is those of the system.
	CA string
	// Timeout applies to calls whose context has no deadline. The default is 10 s.
	Timeout time.Duration
}

// Payouts pays to bank accounts through the HTTP gateway. It is safe for concurrent use,
// and has the retries and errors of [Client].
type Payouts struct {
	retrier
	url    string
	apiKey *Secret // A pointer, because package fmt prints the text of unexported fields.
	// Unlike an http.Client, a transport follows no redirects.
	transport *http.Transport
}

// NewPayouts checks the options. The first call connects.
func NewPayouts(options PayoutsOptions) (*Payouts, error) {
	base, err := url.Parse(options.Gateway)
	if err != nil || base.Scheme != "http" && base.Scheme != "https" || base.Hostname() == "" || base.User != nil || strings.ContainsAny(options.Gateway, "?#") {
		return nil, invalid("PayoutsOptions.Gateway must be a URL such as https://host:8443, without credentials or a query")
	}
	if options.Timeout < 0 {
		return nil, invalid("PayoutsOptions.Timeout must not be negative")
	}
	if err := checkAPIKey(options.APIKey); err != nil {
		return nil, err
	}
	transport := &http.Transport{
		DialContext:         (&net.Dialer{Timeout: connectTimeout}).DialContext,
		TLSHandshakeTimeout: attemptTimeout,
		MaxIdleConnsPerHost: maxInFlight,
		// Below the gateway's default of 30 s, so that no write races with the close of its connection.
		IdleConnTimeout: 15 * time.Second,
	}
	if base.Scheme == "https" {
		transport.Proxy = http.ProxyFromEnvironment
	} else if err := checkPlaintextHost(base.Hostname()); err != nil {
		return nil, err
	}
	if options.CA != "" {
		transport.TLSClientConfig = &tls.Config{RootCAs: x509.NewCertPool()}
		if !transport.TLSClientConfig.RootCAs.AppendCertsFromPEM([]byte(options.CA)) {
			return nil, &Error{Kind: ErrIdentity, Message: "PayoutsOptions.CA contains no PEM certificate"}
		}
	}
	return &Payouts{newRetrier(options.Timeout), base.JoinPath("v1", "payouts").String(), &options.APIKey, transport}, nil
}

// Close ends all calls and connections. Writes in flight fail with [ErrUnknownOutcome].
func (p *Payouts) Close() error {
	p.close()
	p.transport.CloseIdleConnections()
	return nil
}

type gatewayRequest struct {
	method string
	path   string // After /v1/payouts, escaped.
	key    string
	body   []byte
}

func callGateway[T interface{ complete() bool }](ctx context.Context, p *Payouts, request gatewayRequest) (reply *T, doubt bool, err error) {
	doubt, err = p.retry(ctx, func(ctx context.Context) *failure {
		body, f := p.attempt(ctx, request)
		if f != nil {
			f.Message = strings.ReplaceAll(f.Message, string(*p.apiKey), redacted)
			return f
		}
		var value T
		if json.Unmarshal(body, &value) != nil || !value.complete() {
			f = malformed()
			f.retryable = true
			return f
		}
		reply = &value
		return nil
	})
	return reply, doubt, err
}

func (p *Payouts) newRequest(ctx context.Context, r gatewayRequest) (*http.Request, error) {
	request, err := http.NewRequestWithContext(ctx, r.method, p.url+r.path, bytes.NewReader(r.body))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Authorization", "Bearer "+string(*p.apiKey))
	if r.key != "" {
		request.Header.Set("Idempotency-Key", r.key)
		request.Header.Set("Content-Type", "application/json")
		// The transport would resend a request with a key by itself, and so hide a lost response.
		request.GetBody = nil
	}
	if trace := traceOf(ctx); trace != "" {
		request.Header.Set("Traceparent", string(trace))
	}
	return request, nil
}

// attempt returns the body of a successful response.
func (p *Payouts) attempt(ctx context.Context, r gatewayRequest) ([]byte, *failure) {
	if p.lifetime.Err() != nil {
		return nil, closed(false)
	}
	attempt, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	defer context.AfterFunc(p.lifetime, cancel)()
	var sent atomic.Bool
	hooks := &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { sent.Store(true) }}
	request, err := p.newRequest(httptrace.WithClientTrace(attempt, hooks), r)
	if err != nil {
		return nil, &failure{Error: Error{Kind: ErrInvalid, Message: err.Error()}}
	}

	var body []byte
	response, err := p.transport.RoundTrip(request)
	if err == nil {
		defer response.Body.Close()
		body, err = io.ReadAll(io.LimitReader(response.Body, maxResponseBytes))
	}
	if err == nil {
		return body, classifyHTTP(response, body)
	}
	if sent.Load() {
		// The idle connections may have gone silent too.
		p.transport.CloseIdleConnections()
	}
	switch {
	case p.lifetime.Err() != nil:
		return nil, closed(sent.Load())
	case expired(ctx) && sent.Load():
		return nil, timedOut(true)
	}
	f := unreachable(request.URL.Host + ": " + err.Error())
	if p.transport.Proxy != nil {
		if proxy, _ := p.transport.Proxy(request); proxy != nil {
			f.Message += " (through the proxy " + proxy.Host + "; see NO_PROXY)"
		}
	}
	f.doubt = sent.Load()
	return nil, f
}

// classifyHTTP returns nil for a success.
func classifyHTTP(response *http.Response, body []byte) *failure {
	status := response.StatusCode
	if status/100 == 2 {
		return nil
	}
	// The response of a load balancer may have no problem details.
	var problem struct{ Code, Detail, Cause string }
	_ = json.Unmarshal(body, &problem)
	f := &failure{Error: Error{Kind: ErrRefused, Reason: strings.ToUpper(problem.Code), Message: cmp.Or(problem.Detail, response.Status)}}
	if seconds, err := strconv.ParseUint(response.Header.Get("Retry-After"), 10, 16); err == nil {
		f.retryAfter = time.Duration(seconds) * time.Second
	}
	switch status {
	case http.StatusConflict:
		if problem.Code == "" {
			f.retryable, f.doubt = true, true
		} else {
			f.Error = *declined(problem.Code)
			f.Message, f.Cause = cmp.Or(f.Message, problem.Detail), problem.Cause
		}
	case http.StatusBadRequest, http.StatusRequestEntityTooLarge, http.StatusUnsupportedMediaType, http.StatusUnprocessableEntity:
		f.Kind = ErrInvalid
	case http.StatusUnauthorized:
		f.Reason = "UNAUTHENTICATED"
	case http.StatusForbidden:
		f.Reason = "PERMISSION_DENIED"
	case http.StatusNotFound:
	case http.StatusRequestTimeout:
		f.Kind, f.retryable = ErrDeadline, true
	case http.StatusTooManyRequests:
		f.Kind, f.retryable, f.doubt = ErrOverloaded, true, true
	default:
		f.doubt = true
		if status >= http.StatusInternalServerError {
			f.Kind, f.retryable = ErrNotReachable, true
		}
	}
	return f
}
