package storage

import core "gojn/internal/core/storage"

var (
	AppendPaxos = core.AppendPaxos
	ParsePaxos  = core.ParsePaxos
)
