package farthing

import (
	"encoding/pem"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
)

const payoutJSON = `{"id":"01000000-0000-0000-0000-000000000000","status":"ready","amount":"12.50","rail":null}`

// gateway returns a client of an HTTPS server that expects one request for each handler.
func gateway(t *testing.T, handlers ...http.HandlerFunc) *Payouts {
	waiting := make(chan http.HandlerFunc, len(handlers))
	for _, handler := range handlers {
		waiting <- handler
	}
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		select {
		case handler := <-waiting:
			handler(w, r)
		default:
			t.Error("unexpected request for", r.URL)
			w.WriteHeader(http.StatusBadRequest)
		}
	}))
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	payouts, err := NewPayouts(PayoutsOptions{Gateway: server.URL, APIKey: testKey, CA: string(ca), Timeout: patience})
	is(t, err, nil)
	t.Cleanup(func() {
		payouts.Close()
		server.Close()
		equal(t, len(waiting), 0)
	})
	return payouts
}

func respond(status int, body string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Location", "/elsewhere")
		w.WriteHeader(status)
		io.WriteString(w, body)
	}
}

func loseResponse(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }

func TestPayoutOutcomes(t *testing.T) {
	type handlers = []http.HandlerFunc
	for name, row := range map[string]struct {
		responses handlers
		want      error
	}{
		"retried":             {handlers{loseResponse, respond(503, ""), respond(429, ""), respond(201, "{}"), respond(201, payoutJSON)}, nil},
		"lost, then revoked":  {handlers{loseResponse, respond(401, "")}, ErrUnknownOutcome},
		"failed, then denied": {handlers{respond(504, ""), respond(403, "")}, ErrUnknownOutcome},
		"lost, then declined": {handlers{loseResponse, respond(409, `{"code":"id_already_failed"}`)}, ErrDeclined},
		"conflict":            {handlers{respond(409, `{"code":"key_conflict"}`)}, ErrKeyConflict},
		"invalid":             {handlers{respond(422, "")}, ErrInvalid},
		"revoked":             {handlers{respond(401, "")}, ErrRefused},
		"redirected":          {handlers{respond(303, "")}, ErrUnknownOutcome},
	} {
		t.Run(name, func(t *testing.T) {
			payouts := gateway(t, append(handlers{respond(404, `{"code":"not_found"}`)}, row.responses...)...)
			// The lookup leaves a used connection, on which net/http would resend by itself.
			payout, err := payouts.Get(t.Context(), ID{1})
			is(t, err, nil)
			equal(t, payout, nil)
			payout, err = payouts.Create(t.Context(), "k", NewPayout{})
			is(t, err, row.want)
			equal(t, payout != nil, row.want == nil)
		})
	}
}

func TestPayoutFiltersStayText(t *testing.T) {
	requests := make(chan *http.Request, 1)
	payouts := gateway(t, func(w http.ResponseWriter, r *http.Request) {
		requests <- r
		io.WriteString(w, `{"data":[`+payoutJSON+`],"next_cursor":null}`)
	})
	rows, _, err := payouts.List(PayoutQuery{Account: "a+b&c"}).PageSize(1000).Page(WithTraceParent(t.Context(), sampledTrace), "")
	is(t, err, nil)
	equal(t, rows[0].Amount, MustDecimal("12.5"))
	request := <-requests
	equal(t, request.RequestURI, "/v1/payouts?account=a%2Bb%26c&limit=250")
	equal(t, request.Header.Get("traceparent"), sampledTrace)
}

func TestBadPayoutsAreNotSent(t *testing.T) {
	payouts := gateway(t)
	for key, remittance := range map[string]string{"": "", " k": "", "k\n": "", "é": "", "k": "\xff"} {
		_, err := payouts.Create(t.Context(), key, NewPayout{Remittance: remittance})
		is(t, err, ErrInvalid)
	}
	is(t, checkPlaintextHost("localhost.invalid"), ErrInvalid)
	is(t, checkPlaintextHost("::1"), nil)
	for _, url := range []string{"", payouts.url + "?a", "s" + payouts.url} {
		_, err := NewPayouts(PayoutsOptions{Gateway: url, APIKey: testKey})
		is(t, err, ErrInvalid)
	}
}

func TestClosingPayoutsEndsAWriteInFlight(t *testing.T) {
	arrived := make(chan bool)
	payouts := gateway(t, func(_ http.ResponseWriter, r *http.Request) {
		close(arrived)
		<-t.Context().Done()
	})
	cancel := func() (*Payout, error) { return payouts.Cancel(t.Context(), ID{1}) }
	wait := background(t, cancel)
	<-arrived
	payouts.Close()
	wait(ErrUnknownOutcome)
	background(t, cancel)(ErrClosed)
}
