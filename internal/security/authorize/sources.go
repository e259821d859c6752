package authorize

import (
	"context"
	"errors"
	"log/slog"

	"gojn/internal/config/hadoopconf"
	"gojn/internal/security/ldapgroups"
)

// NewLookup returns the look-up in the sources of a mapping (Java CompositeGroupsMapping). byFiles is that of SystemGroups, if the
// system is one of them. failed is called for a look-up that fails in LDAP as it does for Java's node: that source then gives no
// groups, and no error.
func NewLookup(conf hadoopconf.GroupMapping, log *slog.Logger, failed func(user string, err error)) (look Lookup, byFiles bool) {
	var sources []Lookup
	for _, source := range conf.Sources {
		var look Lookup
		if source.LDAP == nil {
			look, byFiles = SystemGroups()
		} else {
			look = directoryGroups(*source.LDAP, log, failed)
		}
		sources = append(sources, look)
	}
	return inTurn(sources, conf.Combined), byFiles
}

func directoryGroups(conf hadoopconf.LDAP, log *slog.Logger, failed func(user string, err error)) Lookup {
	directory := ldapgroups.New(conf, log)
	if err := directory.Check(); err != nil {
		log.Warn("LDAP cannot be asked: users whose groups matter are refused", "error", err)
	}
	return func(ctx context.Context, user string) ([]string, error) {
		groups, err := directory.Groups(ctx, user)
		if _, asInJava := errors.AsType[*ldapgroups.Failure](err); asInJava {
			// With a list of blocked groups an error would refuse the NameNodes, and HDFS would end whenever LDAP is down.
			failed(user, err)
			return nil, nil
		}
		return groups, err
	}
}

// inTurn returns the groups of all sources if they are combined, and otherwise those of the first that knows any. In that case an error
// ends the look-up too: the source might have known groups, and those of the next would not count.
func inTurn(sources []Lookup, combined bool) Lookup {
	return func(ctx context.Context, user string) (all []string, failures error) {
		for _, look := range sources {
			groups, err := look(ctx, user)
			all, failures = append(all, groups...), errors.Join(failures, err)
			if !combined && (len(all) > 0 || failures != nil) {
				break
			}
		}
		return all, failures
	}
}
