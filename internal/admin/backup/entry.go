package backup

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	"gojn/internal/admin"
	"gojn/storage"
)

const (
	entryFile   = "entry.json"
	entryFormat = 1
)

// An Identity identifies the HDFS namespace that all entries of a backup belong to. Together with an image's layout
// version, it provides the fields of a NameNode's VERSION file.
type Identity struct {
	admin.Namespace
	BlockPoolID string `json:"blockpoolID"`
	CTime       int64  `json:"cTime"`
}

func (id Identity) storageInfo(layout int32) storage.StorageInfo {
	return storage.StorageInfo{LayoutVersion: layout, NamespaceID: id.ID, ClusterID: id.ClusterID, CTime: id.CTime}
}

// An Origin describes the NameNode that an image came from. A restore takes no host or directory from it, because those
// may have changed since.
type Origin struct {
	Nameservice       string   `json:"nameservice"`
	ID                string   `json:"id"`
	Host              string   `json:"host"`
	Release           string   `json:"release"`
	Dirs              []string `json:"dirs"`
	AutomaticFailover bool     `json:"automaticFailover"`
}

// An Entry holds the metadata of one saved segment or fsimage. For an image, First and Last are both the image's txid.
type Entry struct {
	Format int       `json:"format"`
	Number int       `json:"number"`
	Saved  time.Time `json:"saved"`
	Identity
	ContiguousFrom storage.TxID `json:"stretch"` // first txid of the run of gapless segments that the entry is in
	storage.Range
	Layout int32 `json:"layoutVersion"`

	Latest time.Time `json:"latest,omitzero"` // newest timestamp among a segment's operations, if any
	Origin *Origin   `json:"nameNode,omitempty"`
	MD5    string    `json:"md5,omitempty"` // set only for an image

	Size           int64  `json:"size"` // Size and SHA256 describe the uncompressed content
	SHA256         string `json:"sha256"`
	CompressedSize int64  `json:"packed,omitempty"` // 0 in entries written by earlier versions of gojn
	PreviousHash   string `json:"previous"`

	hash string
}

// A sealedEntry is the content of entry.json. Hash is the SHA-256 of Entry exactly as it is stored.
type sealedEntry struct {
	Entry json.RawMessage `json:"entry"`
	Hash  string          `json:"hash"`
}

// IsImage reports whether e is an fsimage rather than a segment.
func (e *Entry) IsImage() bool { return e.Origin != nil }

// canPrecedeTail reports whether the saved in-progress segment may link to e as its predecessor. That is true of any
// segment, and of the image that starts a backup of a journal without finalized segments.
func (e *Entry) canPrecedeTail() bool { return !e.IsImage() || e.Number == 1 }

// FileName returns the name of the segment or image in a NameNode's storage directory.
func (e *Entry) FileName() string {
	if e.IsImage() {
		return fmt.Sprintf("fsimage_%019d", e.Last)
	}
	return e.Segment().Name
}

// seal computes e.hash and returns the content of entry.json.
func (e *Entry) seal() (string, error) {
	text, err := json.Marshal(e)
	if err != nil {
		return "", err
	}
	e.hash = fmt.Sprintf("%x", sha256.Sum256(text))
	text, err = json.Marshal(sealedEntry{text, e.hash})
	return string(text) + "\n", err
}

func (e *Entry) decode(r io.Reader) error {
	var sealed sealedEntry
	if err := json.NewDecoder(io.LimitReader(r, 1<<20)).Decode(&sealed); err != nil {
		return err
	}
	e.hash = fmt.Sprintf("%x", sha256.Sum256(sealed.Entry))
	if e.hash != sealed.Hash {
		return errors.New("the file is corrupt: its hash does not match")
	}
	if err := json.Unmarshal(sealed.Entry, e); err != nil {
		return err
	}
	if e.Format != entryFormat {
		return fmt.Errorf("the file has backup format %d, which needs a different version of journalnode", e.Format)
	}
	return nil
}
