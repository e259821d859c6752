package filestore

import (
	"errors"
	"fmt"
)

// A refusal is an error for a request that was rejected on purpose, for example because it would be unsafe.
type refusal struct{ error }

// Refusef formats an error like fmt.Errorf, and marks it as a refusal.
func Refusef(format string, args ...any) error { return refusal{fmt.Errorf(format, args...)} }

// Refused reports whether err is a deliberate refusal to proceed. Unlike a failure, a refusal is not worth retrying.
func Refused(err error) bool { return errors.As(err, new(refusal)) }
