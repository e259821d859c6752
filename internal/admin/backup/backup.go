// Package backup saves a journal's segments and its NameNodes' images, and makes a NameNode's directory from them.
//
// A target has a chain of numbered entries for each journal:
//
//	ns1/0000000007/entry.json
//	ns1/0000000007/edits_0000000000000000101-0000000000000000180.zst
//	ns1/tail/0000000000000000195/     the same two files for the open segment
//
// An entry never changes. It is a directory because neither a local file system nor HDFS renames a directory onto one that has
// files: of two processes that append the same number one fails, and there is no lock that a crash could leave.
//
// A chain consists of stretches. The segments of a stretch follow each other without a gap, and they and its images are known to be
// of one history. A restore stays within a stretch.
package backup

import (
	"errors"
	"fmt"
)

type refusal struct{ error }

func refusef(format string, args ...any) error { return refusal{fmt.Errorf(format, args...)} }

// Refused reports whether err is a decision, not a failure: trying again does not help.
func Refused(err error) bool { return errors.As(err, new(refusal)) }
