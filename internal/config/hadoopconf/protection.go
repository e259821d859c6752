package hadoopconf

import (
	"errors"
	"slices"
	"strconv"
	"strings"

	"gojn/internal/base/unsupported"
	"gojn/internal/config/conffile"
)

// These are the supported values of hadoop.security.saslproperties.resolver.class.
const (
	defaultResolver = "org.apache.hadoop.security.SaslPropertiesResolver"
	portResolver    = "org.apache.hadoop.security.IngressPortBasedResolver"
)

var protectionLevels = conffile.NewFormat(parseProtection, "set authentication, integrity or privacy, or several separated by commas")

// protectionStrength returns the rank of a SASL protection level, where higher is stronger, or -1 if the level is
// unknown.
func protectionStrength(level string) int {
	return slices.Index([]string{"authentication", "integrity", "privacy"}, level)
}

// parseProtection parses a list of SASL protection levels, like SaslPropertiesResolver.setConf. It rejects an empty
// list, with which the Java JournalNode starts but no client can connect.
func parseProtection(text string) ([]string, error) {
	levels := conffile.ParseStrings(strings.ToLower(text))
	if len(levels) == 0 || slices.ContainsFunc(levels, func(level string) bool { return protectionStrength(level) < 0 }) {
		return nil, errors.New("not a list of protection levels")
	}
	return levels, nil
}

// protection returns the SASL protection levels that the node accepts as a client and those that its RPC port offers.
//
// As a client, the Java JournalNode accepts only the levels in hadoop.rpc.protection, so nodes whose port requires a
// stronger level cannot call each other. gojn also accepts the levels that its own port offers, except those weaker
// than every level in hadoop.rpc.protection.
func (r *reader) protection() (accepted, offered []string) {
	accepted = rpcProtection.read(r)
	key := r.rpcPortProtectionKey()
	offered = key.read(r)
	for _, level := range offered {
		isWeaker := func(other string) bool { return protectionStrength(other) < protectionStrength(level) }
		if !slices.Contains(accepted, level) && slices.ContainsFunc(accepted, isWeaker) {
			accepted = append(accepted, level)
		}
	}
	if !slices.ContainsFunc(offered, func(level string) bool { return slices.Contains(accepted, level) }) {
		r.warn(key.Key, "this protection level is weaker than "+rpcProtection.Name+" allows: "+
			"JournalNodes and commands with this configuration cannot call this node, as in Java; "+
			"add a level that "+rpcProtection.Name+" lists")
	}
	return accepted, offered
}

// rpcPortProtectionKey returns the key that determines the protection levels of the RPC port, following
// IngressPortBasedResolver.getServerProperties.
func (r *reader) rpcPortProtectionKey() typedKey[[]string] {
	key := rpcProtection
	switch saslResolver.read(r) {
	case "", defaultResolver:
	case portResolver:
		ports := resolverPorts.read(r)
		for _, text := range conffile.ParseStrings(ports) {
			switch port, err := strconv.Atoi(text); {
			case err != nil && text != "":
				r.rejectInvalid(resolverPorts.Name, ports, "'"+text+"' is not a port", "set port numbers, separated by commas", err)
			case err == nil && port != 0 && port == rpcAddress.read(r).Port:
				key = portProtection.instantiate(text)
			}
		}
	default:
		err := unsupported.SASLResolver.Errorf("this SASL properties resolver is not supported")
		remedy := "remove the key so that " + rpcProtection.Name + " applies to all clients, or set the key to " + portResolver
		r.rejectUnsupported(saslResolver.Name, err, remedy)
	}
	return key
}
