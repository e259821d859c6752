package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"strings"

	"gojn/internal/admin"
	"gojn/internal/admin/backup/hdfsstore"
	"gojn/internal/config/hadoopconf"
)

// InHDFS reports whether the name of a target is an hdfs: or viewfs: URL.
func InHDFS(name string) bool {
	return strings.HasPrefix(name, "hdfs:") || strings.HasPrefix(name, "viewfs:")
}

func openHDFS(ctx context.Context, name string, o hadoopconf.Options) (*Target, error) {
	conf, err := hadoopconf.Load(o)
	if err != nil {
		return nil, err
	}
	site := &admin.Site{Conf: conf}
	p, err := hdfsstore.Resolve(ctx, site, name)
	if err := cmp.Or(site.Err, err); err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	p.Caller, err = admin.NewCaller(conf)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	checkMount := func(dir string) error {
		if p.Host == "" {
			return nil
		}
		return hdfsstore.CheckNotRedirected(site, p.Host, dir)
	}
	s := hdfsstore.New(ctx, p)
	if err := s.Connect(); err != nil {
		err = withMountHint(fmt.Errorf("%s: %w", name, err), checkMount(p.Root))
		return nil, errors.Join(err, s.Close())
	}
	t := &Target{store: s, root: p.Root, urlPrefix: p.URLPrefix, mountErr: checkMount(p.Root), blockPool: s.BlockPool}
	t.checkLocation = func(from Source) error { return cmp.Or(t.mountErr, checkMount(path.Join(p.Root, from.Journal.ID))) }
	for _, n := range p.NameNodes {
		t.nameNodes = append(t.nameNodes, n.Address)
	}
	return t, nil
}

// withMountHint appends the text of mountErr to err if both are non-nil, since a ViewFs mount table may explain why no
// backup was found. It does not wrap mountErr, because Refused would then report true for the result.
func withMountHint(err, mountErr error) error {
	if err == nil || mountErr == nil {
		return err
	}
	return fmt.Errorf("%w; %s", err, mountErr.Error())
}
