package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"gojn/internal/base/javaerr"
	"gojn/storage/smallfile"
	"gojn/storage/vfs"
)

const (
	nodeType = "JOURNAL_NODE"
	// javaDate is the form of java.util.Date.toString.
	javaDate = "Mon Jan 02 15:04:05 MST 2006"
	// versionLimit is the size above which VERSION is refused. Reading only a part would be wrong, because the last value of a key wins.
	versionLimit = 1 << 20
)

// The storageType of a NameNode and of a DataNode, each with a file name or prefix that only that kind of node has beside VERSION.
const (
	nameNodeType, seenName        = "NAME_NODE", "seen_txid"
	dataNodeType, blockPoolPrefix = "DATA_NODE", "BP-"
)

// The keys of VERSION, in the order in which Java on JDK 17 writes them.
const (
	keyNamespaceID   = "namespaceID"
	keyStorageType   = "storageType"
	keyCTime         = "cTime"
	keyClusterID     = "clusterID"
	keyLayoutVersion = "layoutVersion"
)

// FormatVersion is the content of VERSION (Java Storage.writeProperties).
func FormatVersion(info StorageInfo, now time.Time) []byte {
	b := []byte("#" + now.Format(javaDate) + "\n")
	b = smallfile.AppendProperty(b, keyNamespaceID, strconv.FormatInt(int64(info.NamespaceID), 10))
	b = smallfile.AppendProperty(b, keyStorageType, nodeType)
	b = smallfile.AppendProperty(b, keyCTime, strconv.FormatInt(info.CTime, 10))
	b = smallfile.AppendProperty(b, keyClusterID, info.ClusterID)
	return smallfile.AppendProperty(b, keyLayoutVersion, strconv.FormatInt(int64(info.LayoutVersion), 10))
}

// writeVersion replaces dir/VERSION as a whole, durably; Java writes it in place.
func writeVersion(fsys vfs.FS, dir string, info StorageInfo, now time.Time) error {
	_, err := smallfile.Replace(fsys, dir+"/"+VersionName, FormatVersion(info, now))
	return err
}

// readVersion reads and checks dir/VERSION of the journal at root (Java StorageInfo.readProperties and setFieldsFromProperties,
// JNStorage.setLayoutVersion). Unlike Java it does not create a missing file, and accepts any layout version.
func readVersion(fsys vfs.FS, root, dir string) (StorageInfo, error) {
	v, err := openVersion(fsys, root, dir)
	if err != nil {
		return StorageInfo{}, err
	}
	return v.info()
}

// versionFile is a VERSION that was read but not checked.
type versionFile struct {
	root, path string
	props      map[string]string
	empty      bool // the file has 0 bytes: after a crash, or because Java's node creates a missing VERSION when it reads it
}

func openVersion(fsys vfs.FS, root, dir string) (versionFile, error) {
	v := versionFile{root: root, path: dir + "/" + VersionName}
	data, err := smallfile.ReadFirst(fsys, v.path, versionLimit+1)
	if errors.Is(err, fs.ErrNotExist) {
		if there, statErr := Exists(fsys, dir); statErr == nil && there {
			return v, inconsistent(root, "file VERSION has %s missing. There is no file %s: %w",
				keyLayoutVersion, path.Join(path.Base(dir), VersionName), err)
		}
		return v, noSuchFile(v.path, err)
	}
	if err != nil {
		return v, err
	}
	if len(data) > versionLimit {
		return v, javaerr.New(javaerr.IOException, "%s has more than %d bytes", v.path, versionLimit)
	}
	v.empty = len(data) == 0
	if v.props, err = smallfile.ParseProperties(data); err != nil {
		return v, javaerr.New(javaerr.IllegalArgument, "%w in %s", err, v.path)
	}
	return v, nil
}

// info checks the fields in Java's order.
func (v versionFile) info() (info StorageInfo, err error) {
	if info.LayoutVersion, err = v.layoutVersion(); err != nil {
		return StorageInfo{}, err
	}
	nsID, err := v.number(keyNamespaceID, 32)
	if err != nil {
		return StorageInfo{}, err
	}
	info.NamespaceID = int32(nsID)
	if info.CTime, err = v.number(keyCTime, 64); err != nil {
		return StorageInfo{}, err
	}
	if info.ClusterID, err = v.value(keyClusterID); err != nil {
		return StorageInfo{}, err
	}
	kind, err := v.value(keyStorageType)
	if err != nil {
		return StorageInfo{}, err
	}
	if kind != nodeType {
		return StorageInfo{}, incompatible(v.root, kind)
	}
	return info, nil
}

func incompatible(root, kind string) error {
	return inconsistent(root, "Incompatible node types: storageType=%s but StorageDirectory type=%s", nodeType, kind)
}

// CheckNodeType returns an error if root is the directory of a NameNode or a DataNode. It returns nil for any other directory, including
// one that cannot be read. It takes no lock and changes nothing.
func CheckNodeType(fsys vfs.FS, root string) error {
	// During an upgrade, a rollback or a checkpoint current/ may be missing or empty.
	for _, name := range []string{CurrentName, PreviousTmpName, PreviousName, RemovedTmpName, finalizedTmpName, checkpointTmpName} {
		if kind := nodeTypeOf(fsys, root, root+"/"+name); kind == nodeType {
			return nil
		} else if kind != "" {
			return incompatible(root, kind)
		}
	}
	return nil
}

// nodeTypeOf returns the storageType of the node that dir belongs to, or "" if no file shows it. Unless VERSION says JOURNAL_NODE, the
// names of the other files take precedence: VERSION may be damaged, or an operator may have copied a NameNode's VERSION into a journal.
func nodeTypeOf(fsys vfs.FS, root, dir string) string {
	v, _ := openVersion(fsys, root, dir)
	kind := v.props[keyStorageType]
	if kind == nodeType {
		return kind
	}
	entries, _ := fsys.ReadDir(dir)
	has := func(prefix string) bool {
		return slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return strings.HasPrefix(e.Name(), prefix) })
	}
	switch {
	case has(PromisedName) && (kind != nameNodeType || !has(seenName)):
		return nodeType
	case kind == nameNodeType || has(seenName):
		return nameNodeType
	case kind == dataNodeType || has(blockPoolPrefix):
		return dataNodeType
	}
	return ""
}

func (v versionFile) layoutVersion() (int32, error) {
	n, err := v.number(keyLayoutVersion, 32)
	return int32(n), err
}

func (v versionFile) value(key string) (string, error) {
	value, ok := v.props[key]
	switch {
	case ok:
		return value, nil
	case v.empty:
		return "", inconsistent(v.root, "file VERSION has %s missing. The file %s is empty (0 bytes)", key, v.path)
	}
	return "", inconsistent(v.root, "file VERSION has %s missing.", key)
}

// number parses the value of a key as an integer of that many bits.
func (v versionFile) number(key string, bits int) (int64, error) {
	value, err := v.value(key)
	if err != nil {
		return 0, err
	}
	n, err := smallfile.ParseInt(value, bits)
	if err != nil {
		return 0, fmt.Errorf("%w as %s in %s", err, key, v.path)
	}
	return n, nil
}
