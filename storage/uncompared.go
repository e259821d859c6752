package storage

import (
	"bytes"
	"strconv"
	"strings"

	"gojn/storage/smallfile"
)

// uncomparedName is the file that lists, one on each line, the txids at which the finalized segments ended when the node started. A
// txid stays there until the segments before it have been compared with every other node's. The file affects only monitoring.
const uncomparedName = "gojn.uncompared"

// Uncompared returns the txids in gojn.uncompared. It ignores lines that are not numbers.
func Uncompared(view View) ([]TxID, error) {
	data, err := smallfile.Read(view.FS(), view.Path(uncomparedName))
	var list []TxID
	for line := range strings.FieldsSeq(string(data)) {
		if n, err := strconv.ParseInt(line, 10, 64); err == nil {
			list = append(list, TxID(n))
		}
	}
	return list, unlessMissing(err)
}

// SetUncompared durably replaces the txids in gojn.uncompared, or removes the file if there are none. The removal is not synced,
// because a file that comes back only repeats a comparison.
func SetUncompared(view View, list []TxID) error {
	if len(list) == 0 {
		return unlessMissing(view.FS().Remove(view.Path(uncomparedName)))
	}
	var data bytes.Buffer
	for _, txid := range list {
		data.Write(smallfile.FormatLong(int64(txid)))
	}
	_, err := smallfile.Replace(view.FS(), view.Path(uncomparedName), data.Bytes())
	return err
}
