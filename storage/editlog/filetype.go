package editlog

import "strings"

// fileSignatures lists the magic bytes of file types that users may mistake for a segment.
var fileSignatures = []struct {
	at          int
	magic, name string
}{
	{0, "HDFSIMG1", "a NameNode's image (fsimage): read it with hdfs oiv"},
	{0, "\x1f\x8b\x08", "a gzip file: unpack it with gzip -d"},
	{0, "BZh", "a bzip2 file: unpack it with bzip2 -d"},
	{0, "\xfd7zXZ\x00", "an xz file: unpack it with xz -d"},
	{0, "\x28\xb5\x2f\xfd", "a zstd file: unpack it with zstd -d"},
	{0, "\x04\x22\x4d\x18", "an lz4 file: unpack it with lz4 -d"},
	{0, "PK\x03\x04", "a zip archive: unpack it with unzip"},
	{257, "ustar", "a tar archive: unpack it with tar -x"},
	{0, "<?xml", "XML: hdfs oev -p binary makes a segment of the XML of edits"},
}

// describeFileType returns a message that names the type of a file without a valid segment header, or "" if the type is
// not recognized.
func describeFileType(w *window) string {
	b, _ := w.bytesAt(0, 512) // after a read error, the caller reports the bad header without a file type
	head := string(b)
	for _, f := range fileSignatures {
		if strings.HasPrefix(head[min(f.at, len(head)):], f.magic) {
			return "it is not a segment but " + f.name
		}
	}
	isBinary := func(r rune) bool { return (r < ' ' || r > '~') && !strings.ContainsRune("\t\r\n", r) }
	if head != "" && !strings.ContainsFunc(head, isBinary) {
		return "it is not a segment but text"
	}
	return ""
}
