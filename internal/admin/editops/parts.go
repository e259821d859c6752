package editops

import (
	"bytes"
	"cmp"
	"slices"
	"unicode/utf16"
)

// These are the names of Hadoop's enum values, indexed by ordinal.
var (
	aclScopes       = bytes.Fields([]byte("ACCESS DEFAULT"))
	aclTypes        = bytes.Fields([]byte("USER GROUP MASK OTHER"))
	aclActions      = bytes.Fields([]byte("--- --x -w- -wx r-- r-x rw- rwx"))
	xattrNamespaces = bytes.Fields([]byte("USER TRUSTED SECURITY SYSTEM RAW"))
	renameOptions   = []string{"NONE", "OVERWRITE", "TO_TRASH"}
)

const (
	clientIDLen    = 16
	emptyRPCIDsLen = 6 // the 2-byte length of an empty client ID, plus the 4-byte call ID
)

// rpcIDs reads the client ID and call ID that the NameNode logs for its retry cache.
func (d *decoder) rpcIDs() {
	client := d.utf8()
	hidden := Format(0)
	if len(client) == 0 {
		hidden = Text
	} else if len(client) != clientIDLen {
		d.fail("the client ID has %d bytes instead of %d", len(client), clientIDLen)
	}
	d.add("RPC_CLIENTID", kindUUID, hidden).bytes = client
	d.add("RPC_CALLID", kindNumber, hidden).number = d.int32()
}

func (d *decoder) renameOptions() {
	options := d.readBytes(d.optionCount())
	for _, o := range options {
		if int(o) >= len(renameOptions) {
			d.fail("unknown rename option %d", o)
		}
	}
	d.add("OPTIONS", kindRenameOptions, 0).bytes = options
}

func (d *decoder) blocks()           { d.namedList("BLOCKS", blockList, nil) }
func (d *decoder) compactBlocks()    { d.namedList("BLOCKS", compactBlockList, nil) }
func (d *decoder) packedACL()        { d.namedList("ACL", packedACLList, nil) }
func (d *decoder) protoACL(m []byte) { d.namedList("ACL", protoACLList, m) }
func (d *decoder) xattrs(m []byte)   { d.namedList("XATTRS", xattrList, m) }

func (d *decoder) block(id, size, stamp int64) {
	d.addMarker("BLOCK", kindGroup)
	d.addNumber("BLOCK_ID", id)
	d.addNumber("NUM_BYTES", size)
	d.addNumber("GENSTAMP", stamp)
	d.addMarker("BLOCK", kindGroupEnd)
}

// mode reads a file mode. Like FsPermission, it keeps only the permission bits and the sticky bit.
func (d *decoder) mode() { d.add("MODE", kindMode, 0).number = d.int16() & 0o1777 }

func (d *decoder) permissionStatus() {
	d.add("PERMISSION_STATUS", kindGroup, Text)
	d.addString("USERNAME", d.text())
	d.addString("GROUPNAME", d.text())
	d.mode()
	d.add("PERMISSION_STATUS", kindGroupEnd, Text)
}

func (d *decoder) aclEntry(scope, typ, action int64, name []byte) {
	d.addMarker("ENTRY", kindGroup)
	d.addEnum("SCOPE", aclScopes, scope)
	d.addEnum("TYPE", aclTypes, typ)
	d.addOptionalString("NAME", name)
	d.addEnum("PERM", aclActions, action)
	d.addMarker("ENTRY", kindGroupEnd)
}

func (d *decoder) xattr(namespace int64, name, value []byte) {
	d.addMarker("XATTR", kindGroup)
	d.addEnum("NAMESPACE", xattrNamespaces, namespace)
	d.addString("NAME", name)
	if value != nil {
		d.add("VALUE", kindPrefixedHex, 0).bytes = value
	}
	d.addMarker("XATTR", kindGroupEnd)
}

// token reads a DelegationTokenIdentifier and returns when it was issued.
func (d *decoder) token() int64 {
	if version := d.int8(); version != 0 {
		d.fail("unknown delegation token version %d", version)
	}
	owner := d.text()
	renewer := d.text()
	realUser := d.text()
	issued := d.vlong()
	maxDate := d.vlong()
	sequence := d.vlong()
	key := d.vlong()
	d.addMarker("DELEGATION_TOKEN_IDENTIFIER", kindGroup)
	d.addString("KIND", []byte("HDFS_DELEGATION_TOKEN"))
	d.addNumber("SEQUENCE_NUMBER", sequence)
	d.addString("OWNER", owner)
	d.addString("RENEWER", renewer)
	d.addString("REALUSER", realUser)
	d.addNumber("ISSUE_DATE", issued)
	d.addNumber("MAX_DATE", maxDate)
	d.addNumber("MASTER_KEY_ID", key)
	d.addMarker("DELEGATION_TOKEN_IDENTIFIER", kindGroupEnd)
	return issued
}

func (d *decoder) masterKey() {
	d.addMarker("DELEGATION_KEY", kindGroup)
	d.addNumber("KEY_ID", d.vlong())
	d.addNumber("EXPIRY_DATE", d.vlong())
	if n := d.vlong(); n != -1 {
		// Omit the secret key from text and JSON, since it signs tokens and dumps get pasted into bug reports. XML must
		// include it so that "hdfs oev" can convert the XML back to a segment.
		d.add("KEY", kindHex, Text|JSON).bytes = d.readBytes(n)
	}
	d.addMarker("DELEGATION_KEY", kindGroupEnd)
}

func (d *decoder) cacheDirective() {
	d.addNumber("ID", d.int64())
	has := d.flags(4)
	if has&1 != 0 {
		d.addPath("PATH", d.utf8())
	}
	if has&2 != 0 {
		d.addNumber("REPLICATION", d.int16())
	}
	if has&4 != 0 {
		d.addString("POOL", d.utf8())
	}
	if has&8 != 0 {
		d.addNumber("EXPIRATION", d.int64())
	}
}

func (d *decoder) cachePool() {
	d.addString("POOLNAME", d.utf8())
	has := d.flags(6)
	if has&1 != 0 {
		d.addString("OWNERNAME", d.utf8())
	}
	if has&2 != 0 {
		d.addString("GROUPNAME", d.utf8())
	}
	if has&4 != 0 {
		d.mode()
	}
	if has&8 != 0 {
		d.addNumber("LIMIT", d.int64())
	}
	if has&16 != 0 {
		d.addNumber("MAXRELATIVEEXPIRY", d.int64())
	}
	if has&32 != 0 {
		d.addNumber("DEFAULTREPLICATION", d.int16())
	}
}

func (d *decoder) erasureCodingPolicy() {
	d.addString("CODEC", d.utf8())
	d.addNumber("DATAUNITS", d.int32())
	d.addNumber("PARITYUNITS", d.int32())
	d.addNumber("CELLSIZE", d.int32())
	type option struct {
		key, value []byte
		bucket     uint32
	}
	var options []option
	n := int(d.optionCount())
	for len(options) < n && d.err == nil {
		key := d.utf8()
		value := d.utf8()
		options = append(options, option{key, value, hashMapBucket(key, n)})
	}
	slices.SortStableFunc(options, func(a, b option) int { return cmp.Compare(a.bucket, b.bucket) })
	d.add("EXTRAOPTIONS", kindNumber, Text|JSON).number = int64(len(options))
	d.addMarker("EXTRAOPTIONS", kindList)
	for _, o := range options {
		d.addMarker("EXTRAOPTION", kindGroup)
		d.addString("KEY", o.key)
		d.addString("VALUE", o.value)
		d.addMarker("EXTRAOPTION", kindGroupEnd)
	}
	d.addMarker("EXTRAOPTIONS", kindListEnd)
}

// hashMapBucket returns the bucket index of key in a Java HashMap sized for n keys. "hdfs oev" prints options in bucket
// order.
func hashMapBucket(key []byte, n int) uint32 {
	var hash uint32
	for len(key) > 0 {
		r, size := decodeRune(key)
		for _, unit := range utf16.AppendRune(nil, r) {
			hash = 31*hash + uint32(unit)
		}
		key = key[size:]
	}
	buckets := 1
	for buckets*3/4 < n {
		buckets *= 2
	}
	return (hash ^ hash>>16) & uint32(buckets-1)
}
