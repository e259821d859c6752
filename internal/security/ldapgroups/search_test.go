package ldapgroups

import (
	"errors"
	"testing"

	"github.com/go-ldap/ldap/v3"

	"gojn/internal/config/hadoopconf"
)

// TestFailedGroupSearch: a failed group search returns an error rather than an empty list of groups.
func TestFailedGroupSearch(t *testing.T) {
	busy := errors.New("busy")
	conf := &hadoopconf.LDAP{UserBase: "users", UserFilter: hadoopconf.Setting{Value: "(uid={0})"}, MemberOf: "memberOf", Member: "member",
		GroupFilter: hadoopconf.Setting{Value: "(objectClass=posixGroup)"}, GID: "gidNumber"}
	s := search{conf, func(base, _ string, _ []string) ([]*ldap.Entry, error) {
		if base != "users" {
			return nil, busy
		}
		return []*ldap.Entry{ldap.NewEntry("uid=ann", map[string][]string{"memberOf": {""}})}, nil
	}}
	if _, err := s.groups("ann"); !errors.Is(err, busy) {
		t.Errorf("got %v", err)
	}
	conf.UserFilter.Value = "(objectClass=posixAccount)"
	if _, err := s.groups("ann"); errors.Is(err, busy) || !FailsInJavaToo(err) {
		t.Errorf("a POSIX account without a primary group: %v", err)
	}
}

// TestMemberOfWithoutGroupName: memberOf is not used if the first component of any DN is not just the group's name.
func TestMemberOfWithoutGroupName(t *testing.T) {
	s := search{LDAP: &hadoopconf.LDAP{MemberOf: "memberOf", GroupName: "cn"}}
	for dn, want := range map[string]int{"cn=admins,dc=a": 2, "ou=admins,dc=a": 0, "cn=admins+ou=b,dc=a": 0} {
		user := ldap.NewEntry("uid=ann", map[string][]string{"memberOf": {"cn=staff,dc=a", dn}})
		if got := s.memberOfGroups(user); len(got) != want {
			t.Errorf("with %s the groups are %q, want %d of them", dn, got, want)
		}
	}
}
