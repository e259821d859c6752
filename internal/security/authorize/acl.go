// Package authorize decides who may open an RPC connection: by the lists of hadoop-policy.xml, and for users who act for others by
// the keys hadoop.proxyuser.* (Java org.apache.hadoop.security.authorize.ServiceAuthorizationManager, AccessControlList and
// ProxyUsers, org.apache.hadoop.util.MachineList, org.apache.hadoop.security.Groups).
package authorize

import (
	"slices"

	"gojn/internal/config/value"
)

// ACL is a list of users and of groups (Java AccessControlList). It does not change.
type ACL struct {
	all           bool
	users, groups []string
}

// ParseACL reads a list as value.SplitACL does.
func ParseACL(text string) ACL { return newACL(value.SplitACL(text)) }

// newACL is ParseACL for separate lists of users and groups.
func newACL(users, groups string) (a ACL) {
	a.users, a.groups, a.all = value.ParseACL(users, groups)
	return a
}

// Has reports whether the list contains a user, by name or by a group. groupsOf is only called if it has groups and not the user
// (Java isUserInList).
func (a ACL) Has(user string, groupsOf func(user string) []string) bool {
	if a.all || slices.Contains(a.users, user) {
		return true
	}
	if len(a.groups) == 0 {
		return false
	}
	return slices.ContainsFunc(groupsOf(user), func(group string) bool { return slices.Contains(a.groups, group) })
}

// allows is Has for a caller. A user ~name in the list stands for everybody for whom that user acts (Java 3.x, USE_REAL_ACLS).
func (a ACL) allows(c Caller, groupsOf func(user string) []string) bool {
	return c.RealUser != "" && slices.Contains(a.users, "~"+c.ShortRealUser) || a.Has(c.ShortUser, groupsOf)
}

// HasGroups reports whether the list has groups, so that those of a user may have to be looked up.
func (a ACL) HasGroups() bool { return len(a.groups) > 0 }
