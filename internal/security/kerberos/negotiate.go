package kerberos

import (
	"bytes"
	"context"
	"errors"

	"github.com/jcmturner/gofork/encoding/asn1"
	"github.com/jcmturner/gokrb5/v8/asn1tools"
	"github.com/jcmturner/gokrb5/v8/gssapi"
	"github.com/jcmturner/gokrb5/v8/spnego"
)

// HTTP Negotiate authentication (RFC 4559) wraps Kerberos tokens in SPNEGO tokens (RFC 4178).

var spnegoOID = []byte{0x06, 0x06, 0x2b, 0x06, 0x01, 0x05, 0x05, 0x02}

// AcceptNegotiate is like Accept but takes the token of an HTTP Negotiate header, which may be a SPNEGO token or a
// plain Kerberos token.
func (a *Acceptor) AcceptNegotiate(token []byte) (c *Context, reply []byte, err error) {
	defer recoverAsError(&err)
	inner, wrapped, err := unwrapSPNEGO(token)
	if err != nil {
		return nil, nil, err
	}
	c, reply, err = a.Accept(inner)
	if err != nil || !wrapped {
		return c, reply, err
	}
	resp := spnego.NegTokenResp{
		NegState:      asn1.Enumerated(spnego.NegStateAcceptCompleted),
		SupportedMech: gssapi.OIDKRB5.OID(),
		ResponseToken: reply,
	}
	reply, err = resp.Marshal()
	return c, reply, err
}

// unwrapSPNEGO extracts the Kerberos token from an HTTP Negotiate token, and reports whether it was wrapped in SPNEGO.
func unwrapSPNEGO(token []byte) (inner []byte, wrapped bool, err error) {
	var outer asn1.RawValue
	if _, err := asn1.Unmarshal(token, &outer); err != nil || outer.Class != asn1.ClassApplication || outer.Tag != 0 {
		return nil, false, errors.New("the token is not a GSS-API token")
	}
	body, ok := bytes.CutPrefix(outer.Bytes, spnegoOID)
	if !ok {
		return token, false, nil
	}
	var init spnego.NegTokenInit
	if err := init.Unmarshal(body); err != nil {
		return nil, true, err
	}
	prefersKerberos := len(init.MechTypes) > 0 &&
		(init.MechTypes[0].Equal(gssapi.OIDKRB5.OID()) || init.MechTypes[0].Equal(gssapi.OIDMSLegacyKRB5.OID()))
	if !prefersKerberos {
		return nil, true, errors.New("the client prefers another mechanism to Kerberos, or has no ticket")
	}
	return init.MechTokenBytes, true, nil
}

// Negotiate is like Initiate but builds a SPNEGO token for HTTP/host. Like Java, it normally requests a new ticket each
// time, so that a change of the service's key takes effect immediately. While the KDC is failing, it reuses a cached
// ticket that is still valid.
func (l *Login) Negotiate(ctx context.Context, host string) (*Initiation, error) {
	l.MarkStale("HTTP/" + host)
	return Negotiate(ctx, l, host)
}

// Negotiate starts a security context with the service HTTP/host and wraps the initial token in SPNEGO.
func Negotiate(ctx context.Context, initiator Initiator, host string) (*Initiation, error) {
	i, err := initiator.Initiate(ctx, "HTTP/"+host)
	if err != nil {
		return nil, err
	}
	init := spnego.NegTokenInit{MechTypes: []asn1.ObjectIdentifier{gssapi.OIDKRB5.OID()}, MechTokenBytes: i.Token}
	body, err := init.Marshal()
	if err != nil {
		return nil, err
	}
	i.Token = asn1tools.AddASNAppTag(bytes.Join([][]byte{spnegoOID, body}, nil), 0)
	return i, nil
}
