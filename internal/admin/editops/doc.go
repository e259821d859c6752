// Package editops decodes edit log operations (Hadoop's FSEditLogOp) and prints them as text, as JSON, or as the XML of
// Hadoop's offline edits viewer, "hdfs oev". Only the administrative commands use it; a JournalNode stores operations
// without interpreting them.
//
// [Op.Decode] turns an operation into a flat list of named fields, from which all formats are printed. The files are:
//
//   - op.go defines [Op] and its fields, and opcodes.go lists the opcodes.
//   - decoder.go reads Hadoop's primitive encodings.
//   - operations.go decodes each kind of operation, and parts.go decodes structures such as ACL entries and tokens.
//   - lists.go decodes lists of any length in bounded memory.
//   - accessors.go returns an operation's paths, client and creator.
//   - subtree.go matches operations against a path.
//   - format.go contains the shared printing code, textjson.go prints text and JSON, and xml.go prints XML.
package editops
