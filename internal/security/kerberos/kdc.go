package kerberos

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/jcmturner/gokrb5/v8/iana/errorcode"
	"github.com/jcmturner/gokrb5/v8/messages"

	"gojn/internal/base/dns"
	"gojn/internal/config/krb5conf"
)

const (
	// failoverDelay is how long to wait for a KDC before also sending the request on the next route. By default the JDK
	// waits 90 seconds, long enough for a segment recovery to fail.
	failoverDelay = time.Second
	// resendAfter is the retransmission interval for UDP requests.
	resendAfter = 2 * time.Second
	// exchangeTimeout limits the total wait for all KDCs, so that a download during segment recovery still has time to
	// try without a ticket.
	exchangeTimeout = 20 * time.Second
	maxResponseSize = 1 << 20
)

// A kdcClient sends requests to the KDCs of any realm (sun.security.krb5.KdcComm).
type kdcClient struct {
	conf       *krb5conf.Config
	slowRoutes sync.Map // routes to try last, because a route that was started later responded sooner
}

// A route is a KDC's address and the transport used to reach it.
type route struct{ network, address string }

// A kdcError is an error response (KRB-ERROR) from a KDC.
type kdcError struct{ messages.KRBError }

func (r kdcError) Error() string {
	text := "the KDC refuses: " + errorcode.Lookup(r.ErrorCode)
	switch r.ErrorCode {
	case errorcode.KDC_ERR_PREAUTH_FAILED, errorcode.KRB_AP_ERR_BAD_INTEGRITY:
		text += " (it has another key)"
	case errorcode.KRB_AP_ERR_SKEW:
		text += " (its clock says " + formatTime(r.STime) + ")"
	}
	return text
}

// refusedWith reports whether err is a KDC's error response with one of the given codes. If no codes are given, any
// code matches.
func refusedWith(err error, codes ...int32) bool {
	var r kdcError
	return errors.As(err, &r) && (len(codes) == 0 || slices.Contains(codes, r.ErrorCode))
}

// IsUnknownService reports whether err means that the KDC does not know the requested service principal.
func IsUnknownService(err error) bool { return refusedWith(err, errorcode.KDC_ERR_S_PRINCIPAL_UNKNOWN) }

// routes returns the routes to try for a request of the given size. It lists all KDCs with the preferred transport, and
// then with the other transport in case a firewall blocks the first. Routes marked as slow come last.
func (k *kdcClient) routes(ctx context.Context, realm string, size int) ([]route, error) {
	addresses, err := k.conf.KDCs(ctx, realm)
	networks := []string{"udp", "tcp"}
	if size > k.conf.Transport(realm).UDPLimit {
		slices.Reverse(networks)
	}
	var first, last []route
	for _, network := range networks {
		for _, address := range addresses {
			if _, slow := k.slowRoutes.Load(route{network, address}); slow {
				last = append(last, route{network, address})
			} else {
				first = append(first, route{network, address})
			}
		}
	}
	return append(first, last...), err
}

// send sends request to the KDCs of realm and returns the first response, ignoring KDCs that report being unavailable.
// It starts the next route after failoverDelay, or as soon as a route fails. Any error is either a kdcError or explains
// why there was no usable response.
func (k *kdcClient) send(ctx context.Context, realm string, request []byte) ([]byte, error) {
	routes, err := k.routes(ctx, realm, len(request))
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, exchangeTimeout)
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()
	type result struct {
		index    int
		response []byte
		err      error
	}
	results := make(chan result, len(routes))
	begun := 0
	var failures []string
	for len(failures) < len(routes) {
		var next <-chan time.Time
		if i := begun; i < len(routes) {
			running.Go(func() {
				response, err := routes[i].send(ctx, request, k.conf.Transport(realm).Timeout)
				results <- result{i, response, err}
			})
			begun++
			next = time.After(failoverDelay)
		}
		select {
		case <-next:
		case r := <-results:
			if r.err != nil && (!refusedWith(r.err) || refusedWith(r.err, errorcode.KDC_ERR_SVC_UNAVAILABLE)) {
				failed := routes[r.index]
				failures = append(failures, fmt.Sprintf("%s by %s: %v", failed.address, failed.network, simplifyNetError(r.err)))
				continue
			}
			for _, overtaken := range routes[:r.index] {
				k.slowRoutes.Store(overtaken, nil)
			}
			k.slowRoutes.Delete(routes[r.index])
			return r.response, r.err
		}
	}
	slices.Sort(failures) // keep the error text stable across attempts
	return nil, fmt.Errorf("no KDC of %s answers: %s", realm, strings.Join(failures, "; "))
}

// simplifyNetError reduces a network error to a stable description. In particular it drops the local port, which
// differs with every attempt.
func simplifyNetError(err error) error {
	var op *net.OpError
	switch {
	case dns.Failed(err):
		return errors.New("the DNS lookup of its name got no response")
	case errors.Is(err, net.ErrClosed), errors.Is(err, context.DeadlineExceeded), errors.Is(err, os.ErrDeadlineExceeded):
		return errors.New("no response")
	case errors.As(err, &op):
		return op.Err
	}
	return err
}

func (r route) send(ctx context.Context, request []byte, timeout time.Duration) ([]byte, error) {
	conn, err := dns.Shared.Dial(ctx, r.network, r.address, timeout)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	defer func() { _ = conn.Close() }()
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stop()
	exchange := exchangeTCP
	if r.network == "udp" {
		exchange = exchangeUDP
	}
	response, err := exchange(conn, request)
	if err == nil {
		err = checkResponse(response)
	}
	if r.network == "udp" && refusedWith(err, errorcode.KRB_ERR_RESPONSE_TOO_BIG) {
		return route{"tcp", r.address}.send(ctx, request, timeout)
	}
	return response, err
}

// checkResponse returns nil if response is tagged as an AS or TGS reply. It returns a kdcError for a KRB-ERROR message,
// and a plain error for anything else.
func checkResponse(response []byte) (err error) {
	defer recoverAsError(&err)
	const asReply, tgsReply = 0x6b, 0x6d // ASN.1 tags of AS-REP and TGS-REP
	var r kdcError
	switch {
	case len(response) > 0 && (response[0] == asReply || response[0] == tgsReply):
		return nil
	case r.Unmarshal(response) == nil:
		return r
	}
	return errors.New("the response is not a Kerberos message")
}

func exchangeUDP(conn net.Conn, request []byte) ([]byte, error) {
	response := make([]byte, 1<<16)
	for {
		if _, err := conn.Write(request); err != nil {
			return nil, err
		}
		_ = conn.SetReadDeadline(time.Now().Add(resendAfter)) // Read reports any problem with conn
		n, err := conn.Read(response)
		if !errors.Is(err, os.ErrDeadlineExceeded) {
			return response[:n], err
		}
	}
}

func exchangeTCP(conn net.Conn, request []byte) ([]byte, error) {
	header := binary.BigEndian.AppendUint32(nil, uint32(len(request)))
	if _, err := conn.Write(append(header, request...)); err != nil {
		return nil, err
	}
	var length uint32
	if err := binary.Read(conn, binary.BigEndian, &length); err != nil {
		return nil, err
	}
	if length > maxResponseSize {
		return nil, errors.New("the response is too long")
	}
	response := make([]byte, length)
	_, err := io.ReadFull(conn, response)
	return response, err
}
