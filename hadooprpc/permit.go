package hadooprpc

import "gojn/hadooprpc/rpcpb"

// maxCachedHeader is the size in bytes of the largest RequestHeaderProto that a connection caches.
const maxCachedHeader = 256

// resolveMethod looks up the method named by an encoded RequestHeaderProto and stores it in k. It also enforces
// Config.Confine and Config.Restrict.
func (c *conn) resolveMethod(k *call, header []byte) error {
	if c.lastMethod.method != nil && c.lastMethod.header == string(header) {
		k.Protocol = c.lastMethod.protocol
		k.Method = c.lastMethod.name
		k.method = c.lastMethod.method
		return c.checkRestriction(k)
	}
	var h rpcpb.RequestHeaderProto
	if err := unmarshal(header, &h); err != nil {
		return unreadableCallError(err)
	}
	k.Protocol = h.GetDeclaringClassProtocolName()
	k.Method = h.GetMethodName()
	contextProtocol := c.identity.Protocol
	if contextProtocol == "" {
		contextProtocol = "null"
	}
	if !c.mayCall(k.Protocol, k.Method) {
		return errorf(CodeApplication, ClassAuthorization,
			"Protocol %s is not authorized on a connection for %s", k.Protocol, contextProtocol)
	}
	m, err := c.srv.findMethod(k.Protocol, h.GetClientProtocolVersion(), k.Method, contextProtocol)
	if err != nil {
		return err
	}
	if err := c.checkRestriction(k); err != nil {
		return err
	}
	k.method = m
	if len(header) <= maxCachedHeader {
		c.lastMethod = cachedMethod{string(header), k.Protocol, k.Method, m}
	}
	return nil
}

func (c *conn) checkRestriction(k *call) error {
	if c.restriction == nil {
		return nil
	}
	if err := c.restriction(k.Protocol, k.Method); err != nil {
		return fatalf(CodeFatalUnauthorized, ClassAuthorization, "%s", err)
	}
	return nil
}

// mayCall reports whether Config.Confine and Config.Shared allow this connection to call the given method.
func (c *conn) mayCall(protocol, method string) bool {
	cfg := &c.srv.cfg
	if !cfg.Confine || protocol == c.identity.Protocol || protocol == MetaProtocol {
		return true
	}
	return cfg.Shared != nil && cfg.Shared(c.identity.Protocol, protocol, method)
}
