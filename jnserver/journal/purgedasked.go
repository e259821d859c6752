package journal

import "gojn/storage"

// PurgedAsked is a NameNode that needs the edits from From on, while those here begin at Oldest. The event comes after the call,
// without the journal's lock.
type PurgedAsked struct {
	Client       string // its address without port
	From, Oldest storage.TxID
}

func (PurgedAsked) event() {}
