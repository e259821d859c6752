package kerberos

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/jcmturner/gofork/encoding/asn1"
	"github.com/jcmturner/gokrb5/v8/crypto"
	"github.com/jcmturner/gokrb5/v8/iana"
	"github.com/jcmturner/gokrb5/v8/iana/errorcode"
	"github.com/jcmturner/gokrb5/v8/iana/flags"
	"github.com/jcmturner/gokrb5/v8/iana/keyusage"
	"github.com/jcmturner/gokrb5/v8/iana/msgtype"
	"github.com/jcmturner/gokrb5/v8/iana/patype"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"

	"gojn/internal/config/krb5conf"
)

// A ticket is an encrypted Kerberos ticket together with its session key and lifetime. It is immutable.
type ticket struct {
	client, service   principalName
	sealed            messages.Ticket
	key               types.EncryptionKey
	obtained, expires time.Time
}

func (t *ticket) unmarshal(b []byte) (err error) {
	defer recoverAsError(&err)
	return t.sealed.Unmarshal(b)
}

// validFor reports whether t is non-nil and remains valid for longer than d.
func (t *ticket) validFor(d time.Duration) bool { return t != nil && time.Until(t.expires) > d }

// needsRenewal reports whether t is nil or due for replacement. A ticket is replaced after 80% of its lifetime, or
// after an hour at the latest so that a changed key is noticed.
func (t *ticket) needsRenewal() bool {
	return t == nil || time.Since(t.obtained) > min(t.expires.Sub(t.obtained)*4/5, time.Hour)
}

// newRequest returns the fields common to AS and TGS requests. The ticket need not be renewable or forwardable, because
// gojn requests new tickets instead of renewing them, and never delegates one.
func newRequest(kind int, service principalName, wanted []krb5conf.Type, canonical bool) messages.KDCReqFields {
	r := messages.KDCReqFields{PVNO: iana.PVNO, MsgType: kind, ReqBody: messages.KDCReqBody{
		KDCOptions: types.NewKrbFlags(), Realm: service.realm, SName: service.toWire(), Nonce: int(randomSequenceNumber()),
		Till: time.Unix(0, 0).UTC(), // request the longest lifetime that the KDC allows
	}}
	for _, t := range wanted {
		r.ReqBody.EType = append(r.ReqBody.EType, int32(t))
	}
	if canonical {
		types.SetFlag(&r.ReqBody.KDCOptions, flags.Canonicalize)
	}
	return r
}

// ticketFromResponse extracts the ticket from a KDC's response to request. The plain argument is the decrypted part of
// the response.
func ticketFromResponse(response messages.KDCRepFields, plain []byte, request messages.KDCReqFields) (*ticket, error) {
	var part messages.EncKDCRepPart
	if part.Unmarshal(plain) != nil || part.Nonce != request.ReqBody.Nonce || len(part.Key.KeyValue) == 0 {
		return nil, errors.New("the KDC's response does not match the request")
	}
	t := &ticket{
		client:   principalName{response.CName.NameString, response.CRealm},
		service:  principalName{part.SName.NameString, part.SRealm},
		sealed:   response.Ticket,
		key:      part.Key,
		obtained: time.Now(),
		expires:  part.EndTime,
	}
	if !t.validFor(0) {
		return nil, fmt.Errorf("the KDC's ticket expired at %s: one of the clocks is wrong", formatTime(t.expires))
	}
	return t, nil
}

// logIn obtains a ticket-granting ticket for client (sun.security.krb5.KrbAsReqBuilder).
func (k *kdcClient) logIn(ctx context.Context, client principalName, keytab *Keytab) (*ticket, error) {
	t, err := k.requestTGT(ctx, client, keytab, k.conf.Canonicalizes())
	if k.conf.Canonicalizes() && refusedWith(err) && !refusedWith(err, errorcode.KDC_ERR_PREAUTH_FAILED) {
		return k.requestTGT(ctx, client, keytab, false)
	}
	return t, err
}

// requestTGT performs an AS exchange, with pre-authentication if the KDC requires it. It offers only encryption types
// for which the keytab has a key, because the KDC encrypts its response with the best type offered.
func (k *kdcClient) requestTGT(ctx context.Context, client principalName, keytab *Keytab, canonical bool) (t *ticket, err error) {
	defer recoverAsError(&err)
	keys := keytab.read().forPrincipal(client.String())
	allowed := k.conf.Types(krb5conf.ForLogin)
	usable := slices.DeleteFunc(slices.Clone(allowed), func(t krb5conf.Type) bool {
		return !slices.ContainsFunc(keys, func(k keytabEntry) bool { return k.encType() == t })
	})
	if len(usable) == 0 {
		return nil, keyMismatchError{fmt.Errorf("the keytab has no key of an encryption type that krb5.conf allows "+
			"(allowed: %v; in the keytab: %s)", allowed, &keys)}
	}
	request := messages.ASReq{KDCReqFields: newRequest(msgtype.KRB_AS_REQ, tgsName(client.realm, client.realm), usable, canonical)}
	request.ReqBody.CName = client.toWire()
	if lifetime := k.conf.TicketLifetime(); lifetime > 0 {
		request.ReqBody.Till = time.Now().Add(lifetime).UTC()
	}
	var response messages.ASRep
	err = k.exchange(ctx, client.realm, &request, &response)
	var r kdcError
	if errors.As(err, &r) && refusedWith(err, errorcode.KDC_ERR_PREAUTH_REQUIRED, errorcode.KDC_ERR_PREAUTH_FAILED) {
		// Try only one key, because Active Directory locks an account after a few wrong keys.
		kind := preferredType(r, usable)
		i := slices.IndexFunc(keys, func(k keytabEntry) bool { return k.encType() == kind })
		if request.PAData, err = encryptedTimestamp(keys[i]); err != nil {
			return nil, err
		}
		err = k.exchange(ctx, client.realm, &request, &response)
	}
	if err != nil {
		return nil, err
	}
	plain, err := keytab.decrypt("KDC's answer", client.String(), response.EncPart, keyusage.AS_REP_ENCPART)
	if err != nil {
		return nil, err
	}
	return ticketFromResponse(response.KDCRepFields, plain, request.KDCReqFields)
}

// preferredType returns the first usable encryption type that the KDC proposes in r, or usable[0] if there is none.
func preferredType(r kdcError, usable []krb5conf.Type) krb5conf.Type {
	var hints types.PADataSequence
	_ = hints.Unmarshal(r.EData) // malformed hints are ignored
	for _, hint := range hints {
		proposed, _ := hint.GetETypeInfo2() // empty for other kinds of hint
		for _, p := range proposed {
			if slices.Contains(usable, krb5conf.Type(p.EType)) {
				return krb5conf.Type(p.EType)
			}
		}
	}
	return usable[0]
}

// encryptedTimestamp returns pre-authentication data that proves possession of k by encrypting the current time.
func encryptedTimestamp(k keytabEntry) (types.PADataSequence, error) {
	now, err := types.GetPAEncTSEncAsnMarshalled()
	if err != nil {
		return nil, err
	}
	sealed, err := crypto.GetEncryptedData(now, k.EncryptionKey, keyusage.AS_REQ_PA_ENC_TIMESTAMP, 0)
	if err != nil {
		return nil, keyMismatchError{fmt.Errorf("the key of type %s is corrupt", k.encType())}
	}
	b, err := asn1.Marshal(sealed)
	return types.PADataSequence{{PADataType: patype.PA_ENC_TIMESTAMP, PADataValue: b}}, err
}

func (k *kdcClient) exchange(
	ctx context.Context, realm string, request interface{ Marshal() ([]byte, error) }, response interface{ Unmarshal([]byte) error },
) error {
	b, err := request.Marshal()
	if err != nil {
		return err
	}
	b, err = k.send(ctx, realm, b)
	if err != nil {
		return err
	}
	if response.Unmarshal(b) != nil {
		return errors.New("the KDC's answer is malformed")
	}
	return nil
}

// maxRealms limits the number of realms that are traversed to obtain one ticket.
const maxRealms = 10

// ticketFor obtains a ticket for service, following cross-realm trusts and referrals
// (sun.security.krb5.internal.CredentialsUtil).
func (k *kdcClient) ticketFor(ctx context.Context, service principalName, tgt *ticket) (t *ticket, err error) {
	for range maxRealms {
		current := tgt.service.tgsRealm()
		if current != service.realm {
			if tgt, err = k.crossRealmTGT(ctx, service.realm, tgt); err != nil {
				return nil, err
			}
			continue
		}
		t, err = k.requestTicket(ctx, service, tgt, false)
		if IsUnknownService(err) { // a KDC sends a referral only if asked to canonicalize
			t, err = k.requestTicket(ctx, service, tgt, true)
		}
		if err != nil || t.service.tgsRealm() == "" {
			return t, err
		}
		tgt = t
		service.realm = t.service.tgsRealm()
	}
	return nil, fmt.Errorf("the KDCs referred the request through more than %d realms", maxRealms)
}

// crossRealmTGT uses tgt to obtain a ticket-granting ticket for realm or, failing that, for an intermediate realm on
// the trust path.
func (k *kdcClient) crossRealmTGT(ctx context.Context, realm string, tgt *ticket) (*ticket, error) {
	current := tgt.service.tgsRealm()
	t, err := k.requestTicket(ctx, tgsName(realm, current), tgt, false)
	for _, through := range k.conf.TrustPath(current, realm) {
		if refusedWith(err) {
			t, err = k.requestTicket(ctx, tgsName(through, current), tgt, false)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("the realm %s has no trust with %s: %w", current, realm, err)
	}
	return t, nil
}

// requestTicket requests a ticket for service from the KDCs of the service's realm.
func (k *kdcClient) requestTicket(ctx context.Context, service principalName, tgt *ticket, canonical bool) (t *ticket, err error) {
	defer recoverAsError(&err)
	wanted := slices.Clone(k.conf.Types(krb5conf.ForRequests))
	wanted = slices.DeleteFunc(wanted, func(t krb5conf.Type) bool { return t == krb5conf.DES3 })
	request := messages.TGSReq{KDCReqFields: newRequest(msgtype.KRB_TGS_REQ, service, wanted, canonical)}
	if request.PAData, err = tgt.sign(request.ReqBody); err != nil {
		return nil, err
	}
	var response messages.TGSRep
	if err := k.exchange(ctx, service.realm, &request, &response); err != nil {
		return nil, err
	}
	plain, err := unseal(response.EncPart, tgt.key, keyusage.TGS_REP_ENCPART_SESSION_KEY)
	if err != nil {
		return nil, errors.New("the KDC's answer cannot be decrypted")
	}
	return ticketFromResponse(response.KDCRepFields, plain, request.KDCReqFields)
}

// sign returns the authentication data for a TGS request, which proves that body comes from the holder of t.
func (t *ticket) sign(body messages.KDCReqBody) (types.PADataSequence, error) {
	b, errBody := body.Marshal()
	kind, errKind := crypto.GetEtype(t.key.KeyType)
	auth, errAuth := types.NewAuthenticator(t.client.realm, t.client.toWire())
	err := errors.Join(errBody, errKind, errAuth)
	if err != nil {
		return nil, err
	}
	auth.Cksum.CksumType = kind.GetHashID()
	auth.Cksum.Checksum, err = kind.GetChecksumHash(t.key.KeyValue, b, keyusage.TGS_REQ_PA_TGS_REQ_AP_REQ_AUTHENTICATOR_CHKSUM)
	if err != nil {
		return nil, err
	}
	proof, err := messages.NewAPReq(t.sealed, t.key, auth)
	if err != nil {
		return nil, err
	}
	proof.EncryptedAuthenticator.KVNO = 0 // session keys have no version
	b, err = proof.Marshal()
	return types.PADataSequence{{PADataType: patype.PA_TGS_REQ, PADataValue: b}}, err
}
