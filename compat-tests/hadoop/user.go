package hadoop

import (
	"cmp"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
)

// RunDaemonsAs makes the site's daemons run as the named user, who is then also HADOOP_USER_NAME. It needs root. Call it
// after [Site.Secure] and before [Site.Cluster]. The user must be able to reach the site's directory.
func (s *Site) RunDaemonsAs(name string) error {
	account, err := user.Lookup(name)
	if err != nil {
		return err
	}
	uid, uidErr := strconv.ParseUint(account.Uid, 10, 32)
	gid, gidErr := strconv.ParseUint(account.Gid, 10, 32)
	if err := cmp.Or(uidErr, gidErr); err != nil {
		return err
	}
	s.daemonUser = name
	s.credential = &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}
	s.launcher.env = append(s.launcher.env, "HADOOP_USER_NAME="+name)
	if s.Realm != nil {
		private := append(slices.Collect(maps.Values(s.Realm.keytabs)), s.Realm.nameNodeCache)
		if err := s.GiveToDaemons(private...); err != nil {
			return err
		}
	}
	if s.daemonsCanRead(s.Install.dir) {
		return nil
	}
	original := s.Install // The repository is in a private directory.
	s.Install = &Installation{Release: original.Release, dir: filepath.Join(s.Dir, "hadoop"), cache: original.cache, jdk: original.jdk}
	return os.CopyFS(s.Install.dir, os.DirFS(original.dir))
}

func (s *Site) daemonsCanRead(path string) bool {
	test := exec.Command("test", "-r", path)
	test.SysProcAttr = &syscall.SysProcAttr{Credential: s.credential}
	return test.Run() == nil
}

// DaemonUID returns the ID of the user that the daemons run as.
func (s *Site) DaemonUID() int {
	if s.credential == nil {
		return os.Getuid()
	}
	return int(s.credential.Uid)
}

// Superuser returns the name of the user that the daemons run as, who is the HDFS superuser unless Kerberos is enabled.
func (s *Site) Superuser() (string, error) {
	if s.daemonUser != "" {
		return s.daemonUser, nil
	}
	me, err := user.Current()
	if err != nil {
		return "", err
	}
	return me.Username, nil
}

// Environment returns the environment of the site's admin commands.
func (s *Site) Environment() []string { return append(os.Environ(), s.launcher.env...) }

// GiveToDaemons makes the daemons' user the owner of the paths and of everything below them. It creates a missing path
// as a directory. It does nothing unless RunDaemonsAs was called.
func (s *Site) GiveToDaemons(paths ...string) error {
	if s.credential == nil {
		return nil
	}
	for _, path := range paths {
		_ = os.MkdirAll(path, 0o755) // It may be a file. The walk reports a path that is still missing.
		err := filepath.WalkDir(path, func(name string, _ fs.DirEntry, err error) error {
			return cmp.Or(err, os.Lchown(name, int(s.credential.Uid), int(s.credential.Gid)))
		})
		if err != nil {
			return fmt.Errorf("give %s to the daemons: %w", path, err)
		}
	}
	return nil
}

func (s *Site) asDaemon(cmd *exec.Cmd) { cmd.SysProcAttr.Credential = s.credential }
