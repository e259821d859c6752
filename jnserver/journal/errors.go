package journal

import (
	"errors"

	"gojn/internal/base/javaerr"
	"gojn/storage"
	"gojn/storage/editlog"
)

// refusal is an error that Java's Journal class would throw. In 3.x that class ends its messages with the journal's id. The functions that
// check requests do not know the id, so the function named adds it in one place.
type refusal struct{ err *javaerr.Error }

func (r *refusal) Error() string     { return r.err.Message }
func (r *refusal) Unwrap() error     { return r.err.Cause }
func (r *refusal) JavaClass() string { return string(r.err.Class) }

func refuse(class javaerr.Class, format string, args ...any) error {
	return &refusal{javaerr.New(class, format, args...)}
}

// named gives a refusal Java's suffix " ; journal id: <jid>". Other errors, such as those of storage, pass unchanged.
func named(jid string, err error) error {
	var r *refusal
	if !errors.As(err, &r) {
		return err
	}
	return &javaerr.Error{Class: r.err.Class, Message: r.err.Message + " ; journal id: " + jid, Cause: r.err.Cause}
}

// scanEnd returns the last txid that a scan has found, or InvalidTxID if it has found no transaction.
func scanEnd(s editlog.Scan) storage.TxID {
	if !s.HasTxns() {
		return storage.InvalidTxID
	}
	return s.End
}

func editLogFile(dir string, s storage.Segment, last storage.TxID, corrupt bool) string {
	return s.JavaStringOf(dir, last, corrupt)
}
