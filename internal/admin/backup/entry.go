package backup

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	"gojn/internal/admin"
	"gojn/internal/core/storage"
)

const (
	entryFile   = "entry.json"
	entryFormat = 1
)

// Identity is what all entries of a chain share. With an image's layout version it is a NameNode's VERSION file.
type Identity struct {
	admin.Namespace
	BlockPoolID string `json:"blockpoolID"`
	CTime       int64  `json:"cTime"`
}

func (id Identity) storageInfo(layout int32) storage.StorageInfo {
	return storage.StorageInfo{LayoutVersion: layout, NamespaceID: id.ID, ClusterID: id.ClusterID, CTime: id.CTime}
}

// Origin is the NameNode that an image came from. The commands after a restore are made for it.
type Origin struct {
	Nameservice       string   `json:"nameservice"`
	ID                string   `json:"id"`
	Host              string   `json:"host"`
	Release           string   `json:"release"`
	Dirs              []string `json:"dirs"`
	AutomaticFailover bool     `json:"automaticFailover"`
}

// entry describes a segment, or an image, whose First and Last are its txid.
type entry struct {
	Format int       `json:"format"`
	Number int       `json:"number"`
	Saved  time.Time `json:"saved"`
	Identity
	Stretch storage.TxID `json:"stretch"` // its first transaction
	storage.Range
	Layout int32 `json:"layoutVersion"`

	Latest time.Time `json:"latest,omitzero"` // of a segment's operations, if one has a time
	Origin *Origin   `json:"nameNode,omitempty"`
	MD5    string    `json:"md5,omitempty"` // of an image

	Size     int64  `json:"size"` // Size and SHA256 are those before compression
	SHA256   string `json:"sha256"`
	Packed   int64  `json:"packed,omitempty"` // the size of the file; earlier versions did not record it
	Previous string `json:"previous"`         // the hash of the entry before

	hash string
}

// sealedEntry is the content of entry.json. Hash is the SHA-256 of the very bytes of Entry.
type sealedEntry struct {
	Entry json.RawMessage `json:"entry"`
	Hash  string          `json:"hash"`
}

func (e *entry) isImage() bool { return e.Origin != nil }

// leads reports whether a tail may follow the entry: it is a segment, or the image with which a chain begins that had none.
func (e *entry) leads() bool { return !e.isImage() || e.Number == 1 }

// name returns the name that the file has in a NameNode's directory.
func (e *entry) name() string {
	if e.isImage() {
		return fmt.Sprintf("fsimage_%019d", e.Last)
	}
	return e.Segment().Name
}

// seal sets the hash and returns the content of entry.json.
func (e *entry) seal() (string, error) {
	text, err := json.Marshal(e)
	if err != nil {
		return "", err
	}
	e.hash = fmt.Sprintf("%x", sha256.Sum256(text))
	text, err = json.Marshal(sealedEntry{text, e.hash})
	return string(text) + "\n", err
}

func (e *entry) decode(r io.Reader) error {
	var sealed sealedEntry
	if err := json.NewDecoder(io.LimitReader(r, 1<<20)).Decode(&sealed); err != nil {
		return err
	}
	if e.hash = fmt.Sprintf("%x", sha256.Sum256(sealed.Entry)); e.hash != sealed.Hash {
		return errors.New("its hash does not match")
	}
	if err := json.Unmarshal(sealed.Entry, e); err != nil {
		return err
	}
	if e.Format != entryFormat {
		return fmt.Errorf("it has format %d, which needs another version of journalnode", e.Format)
	}
	return nil
}
