package owner

import (
	"fmt"
	"os"
	"slices"

	"gojn/internal/base/osuser"
	"gojn/internal/config/hadoopconf"
)

// AsNodeUser returns the options with which root gets the same edits directories as the node, although they contain
// ${user.name} or ${user.home}. The node's user is the one in -D user.name. Otherwise it is either root or the likely user,
// depending on whose directory exists. If that does not decide, AsNodeUser returns o and an error.
//
// It never searches for other users' directories. In a shared directory such as /tmp, anybody could create one and receive
// the edits.
func AsNodeUser(o hadoopconf.Options) (hadoopconf.Options, error) {
	if name, given := o.System["user.name"]; given {
		o.User, _ = osuser.Named(name)
		return o, nil
	}
	if os.Geteuid() != rootUID {
		return o, nil
	}
	dirsOf := func(user osuser.User) []string {
		other := o
		other.User = user
		return editsDirs(other)
	}
	roots := editsDirs(o)
	independent := dirsOf(osuser.User{Name: "?", Home: "/?"})
	dependent := func(dirs []string) []string {
		return slices.DeleteFunc(dirs, func(dir string) bool { return slices.Contains(independent, dir) })
	}
	if roots = dependent(roots); len(roots) == 0 {
		return o, nil
	}
	likely, hasAccount := osuser.Named(likelyUser())
	likelyHasDir := hasAccount && likely.Name != "root" && slices.ContainsFunc(dependent(dirsOf(likely)), exists)
	if rootHasDir := slices.ContainsFunc(roots, exists); rootHasDir == likelyHasDir {
		return o, fmt.Errorf("dfs.journalnode.edits.dir depends on the user, and is %s for root: "+
			"run the command as the node's user, or name that user with -D user.name=NAME", roots[0])
	}
	if likelyHasDir {
		o.User = likely
	}
	return o, nil
}

// editsDirs returns nil if the site files cannot be read, which the command reports when it reads them itself.
func editsDirs(o hadoopconf.Options) []string {
	conf, err := hadoopconf.Load(o)
	if err != nil {
		return nil
	}
	s, err := hadoopconf.ReadClient(conf)
	if err != nil {
		return nil
	}
	return s.UsedDirs()
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
