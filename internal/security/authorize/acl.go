// Package authorize decides who may open an RPC connection. It applies the ACLs and host lists of hadoop-policy.xml,
// and the impersonation rules in hadoop.proxyuser.*.
//
// It corresponds to Hadoop's ServiceAuthorizationManager, AccessControlList, ProxyUsers, MachineList and Groups.
package authorize

import (
	"slices"

	"gojn/internal/config/conffile"
)

// An ACL is an immutable list of users and groups (Java AccessControlList).
type ACL struct {
	all           bool
	users, groups []string
}

// ParseACL parses an ACL of the form "user1,user2 group1,group2". See conffile.SplitACL for details.
func ParseACL(text string) ACL { return newACL(conffile.SplitACL(text)) }

// newACL builds an ACL from comma-separated lists of users and groups.
func newACL(users, groups string) (a ACL) {
	a.users, a.groups, a.all = conffile.ParseACL(users, groups)
	return a
}

// Has reports whether the ACL includes user, by name or through a group (Java isUserInList). It calls groupsOf only if
// the ACL lists groups and does not name the user.
func (a ACL) Has(user string, groupsOf func(user string) []string) bool {
	if a.all || slices.Contains(a.users, user) {
		return true
	}
	if len(a.groups) == 0 {
		return false
	}
	return slices.ContainsFunc(groupsOf(user), func(group string) bool { return slices.Contains(a.groups, group) })
}

// hasCaller reports whether the ACL includes the caller. An entry such as ~alice matches any user whom alice
// impersonates (USE_REAL_ACLS in Hadoop 3).
func (a ACL) hasCaller(c Caller, groupsOf func(user string) []string) bool {
	if c.RealUser != "" && slices.Contains(a.users, "~"+c.ShortRealUser) {
		return true
	}
	return a.Has(c.ShortUser, groupsOf)
}

// HasGroups reports whether the ACL lists any groups, in which case checking it may require a group lookup.
func (a ACL) HasGroups() bool { return len(a.groups) > 0 }
