package kerberos

import (
	"context"
	"errors"
	"fmt"
	"math/bits"
	"net"
	"strings"

	"gojn/hadooprpc"
)

// A Protection is a set of SASL security layers, encoded as on the wire (RFC 4752, 3.3; hadoop.rpc.protection).
type Protection byte

// The security layers. Each includes the guarantees of the previous layer.
const (
	Authentication Protection = 1 // messages are neither signed nor encrypted
	Integrity      Protection = 2 // messages are signed
	Privacy        Protection = 4 // messages are encrypted
)

func (p Protection) String() string {
	var names []string
	for i, name := range []string{"authentication", "integrity", "privacy"} {
		if p&(1<<i) != 0 {
			names = append(names, name)
		}
	}
	return strings.Join(names, ",")
}

// Mechanism is the server side of the SASL GSSAPI mechanism (SaslRpcServer with AuthMethod.KERBEROS).
type Mechanism struct {
	acceptor *Acceptor
	offered  Protection
	auth     hadooprpc.Auth
}

// NewMechanism returns a Mechanism that offers the given security layers. It advertises the service and host of the
// server's principal, such as jn/host@REALM, which clients compare with the name that they expect.
func NewMechanism(principal string, acceptor *Acceptor, offered Protection) *Mechanism {
	parts := strings.FieldsFunc(principal, func(r rune) bool { return r == '/' || r == '@' })
	parts = append(parts, "", "")
	return &Mechanism{acceptor: acceptor, offered: offered,
		auth: hadooprpc.Auth{Method: "KERBEROS", Mechanism: "GSSAPI", Protocol: parts[0], ServerID: parts[1]}}
}

// Auth implements hadooprpc.Mechanism.
func (m *Mechanism) Auth() hadooprpc.Auth { return m.auth }

// Start implements hadooprpc.Mechanism.
func (m *Mechanism) Start(net.Addr) (hadooprpc.Session, error) {
	return &serverSession{mechanism: m}, nil
}

// maxMessageSize is the maximum message size advertised during the negotiation. Neither Java nor gojn enforces it.
const maxMessageSize = 1 << 16

// A serverSession is the server's state of one SASL negotiation. The client presents its ticket, the server offers
// security layers, and the client chooses a layer.
type serverSession struct {
	mechanism *Mechanism
	context   *Context
	offerSent bool
	chosen    Protection
}

func (s *serverSession) Step(token []byte) (reply []byte, done bool, err error) {
	switch {
	case s.context == nil:
		if s.context, reply, err = s.mechanism.acceptor.Accept(token); err != nil {
			return nil, false, fmt.Errorf("GSS initiate failed: %w", err)
		}
		if reply != nil {
			return reply, false, nil
		}
	case s.offerSent:
		return nil, true, s.acceptLayerChoice(token)
	case len(token) > 0:
		return nil, false, errors.New("the client sent a token where the SASL handshake expects an empty response")
	}
	s.offerSent = true
	offer := []byte{byte(s.mechanism.offered), maxMessageSize >> 16, maxMessageSize >> 8 & 0xff, maxMessageSize & 0xff}
	return s.context.Wrap(offer, false), false, nil
}

func (s *serverSession) acceptLayerChoice(token []byte) error {
	choice, _, err := s.context.Unwrap(token)
	if err != nil {
		return fmt.Errorf("cannot read the client's choice of a security layer: %w", err)
	}
	if len(choice) < 4 {
		return errors.New("the client has chosen no security layer")
	}
	s.chosen = Protection(choice[0])
	if bits.OnesCount8(choice[0]) != 1 || s.chosen&s.mechanism.offered == 0 {
		return fmt.Errorf("the client has chosen the security layer %d, but this node offers %s: see hadoop.rpc.protection on both sides",
			choice[0], s.mechanism.offered)
	}
	if authzID := string(choice[4:]); authzID != "" && authzID != s.context.Peer() {
		return fmt.Errorf("%s is not authorized to connect as %s", s.context.Peer(), hadooprpc.ShownName(authzID))
	}
	return nil
}

func (s *serverSession) User() string { return s.context.Peer() }

// Layer implements hadooprpc.LayeredSession.
func (s *serverSession) Layer() hadooprpc.Layer {
	if s.chosen == Authentication {
		return nil
	}
	return layer{s.context, s.chosen == Privacy}
}

func (s *serverSession) Close() {}

type layer struct {
	context *Context
	seal    bool
}

func (l layer) Wrap(message []byte) []byte { return l.context.Wrap(message, l.seal) }

func (l layer) Unwrap(token []byte) ([]byte, error) {
	message, sealed, err := l.context.Unwrap(token)
	if err == nil && l.seal && !sealed {
		return nil, errors.New("a message was only signed, although encryption was negotiated")
	}
	return message, err
}

// ClientMechanism is the client side of the SASL GSSAPI mechanism (SaslRpcClient with AuthMethod.KERBEROS).
type ClientMechanism struct {
	Login Initiator
	// Server is the principal that the server must have, such as jn/host@REALM.
	Server string
	// Wanted lists the security layers that the client accepts, in order of preference.
	Wanted []Protection
}

// Start implements hadooprpc.ClientMechanism.
func (m *ClientMechanism) Start(
	ctx context.Context, offered []hadooprpc.Auth,
) (hadooprpc.Auth, hadooprpc.ClientSession, []byte, error) {
	for _, auth := range offered {
		if auth.Method != "KERBEROS" || auth.Mechanism != "GSSAPI" {
			continue
		}
		name, _, _ := strings.Cut(m.Server, "@")
		if advertised := auth.Protocol + "/" + auth.ServerID; advertised != name {
			//nolint:staticcheck // Hadoop's message
			return auth, nil, nil, fmt.Errorf("Server has invalid Kerberos principal: %s, expecting: %s",
				hadooprpc.ShownName(advertised), m.Server)
		}
		i, err := m.Login.Initiate(ctx, m.Server)
		if err != nil {
			return auth, nil, nil, err
		}
		return auth, &clientSession{wanted: m.Wanted, initiation: i}, i.Token, nil
	}
	return hadooprpc.Auth{}, nil, nil, errors.New("the server does not offer Kerberos")
}

type clientSession struct {
	wanted     []Protection
	initiation *Initiation
	context    *Context
	chosen     Protection
}

func (s *clientSession) Step(challenge []byte) ([]byte, error) {
	if s.context == nil {
		var err error
		s.context, err = s.initiation.Finish(challenge)
		return nil, err
	}
	offer, _, err := s.context.Unwrap(challenge)
	if err != nil {
		return nil, err
	}
	if len(offer) != 4 || s.chosen != 0 {
		return nil, errors.New("the server's offer of security layers is malformed")
	}
	for _, p := range s.wanted {
		if Protection(offer[0])&p == 0 {
			continue
		}
		s.chosen = p
		choice := []byte{byte(p), maxMessageSize >> 16, maxMessageSize >> 8 & 0xff, maxMessageSize & 0xff}
		if p == Authentication {
			clear(choice[1:])
		}
		return s.context.Wrap(choice, false), nil
	}
	//nolint:staticcheck // Hadoop's message
	return nil, fmt.Errorf("No common protection layer between client and server: the server offers %s",
		Protection(offer[0]))
}

func (s *clientSession) Layer() (hadooprpc.Layer, error) {
	switch s.chosen {
	case 0:
		return nil, errors.New("the server ended the negotiation without authenticating itself")
	case Authentication:
		return nil, nil
	}
	return layer{s.context, s.chosen == Privacy}, nil
}

// ProtectionOf converts values of hadoop.rpc.protection to a set of security layers. It ignores unknown names.
func ProtectionOf(names ...string) (p Protection) {
	levels := map[string]Protection{"authentication": Authentication, "integrity": Integrity, "privacy": Privacy}
	for _, name := range names {
		p |= levels[name]
	}
	return p
}
