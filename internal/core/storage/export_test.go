package storage

var (
	AppendPaxos = appendPaxos
	ParsePaxos  = parsePaxos
)
