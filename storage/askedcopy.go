package storage

import "gojn/storage/vfs"

// What another node that repairs a segment gets to know of this one's copy. It is read beside whatever the Dir is used for: two
// nodes that repair from each other must not wait for each other's locks.

// ReadAccepted reads the recovery record of the segment at first of the journal in root; false if there is none. It is an error
// while the copy that was accepted has not taken the segment's place.
func ReadAccepted(fsys vfs.FS, root string, first TxID) (PaxosRecord, bool, error) {
	d := &Dir{o: Options{Root: root}, fs: fsys}
	r, found, err := d.Paxos(first)
	if !found {
		return r, false, err
	}
	halfDone, err := exists(fsys, d.segmentPath(DownloadName(first, r.AcceptedIn)))
	if halfDone {
		err = illegalState("The recovery of segment %d is under way", first)
	}
	return r, err == nil, err
}

// OpenAsItIs opens the file of a segment of the journal in root, whatever is known of it.
func OpenAsItIs(fsys vfs.FS, root string, s Segment) (*SegmentReader, error) {
	d := &Dir{o: Options{Root: root}, data: fsys}
	f, info, err := d.openToCompare(d.segmentPath(s.Name))
	if err != nil {
		return nil, err
	}
	return &SegmentReader{Segment: s, File: f, Size: info.Size(), Visible: info.Size()}, nil
}
