// Package editlog implements the file format of an HDFS edit log segment. It finds and verifies transactions, but does
// not decode their operations. It performs I/O only through the readers and writers passed to it.
//
// A segment consists of a header, a sequence of frames, and optional padding. A frame is one transaction with its
// length and checksum. A hole is a region in which frames were expected but cannot be read. Damage is called torn if
// an interrupted write explains it, and garbled otherwise. The distinction matters because an interrupted write was
// never acknowledged, whereas garbled data may have been.
//
// The package is organized as follows:
//
//	frame.go       the format of headers and frames
//	batch.go       checking and splitting batches of frames in memory
//	scan.go        ScanSegment, which finds where a segment's valid frames end
//	reader.go      Reader, which iterates over frames and continues after damage
//	copy.go        Copy, an index of the readable frames in a damaged file
//	compare.go     comparing two copies of a segment
//	merge.go       reconstructing a segment from several copies
//	find.go        searching for a valid frame after corrupt data
//	unwritten.go   distinguishing interrupted writes from corruption
//	filetype.go    recognizing files that are not segments
//	badpages.go    skipping pages that the disk cannot read
//	window.go      buffered reading
package editlog
