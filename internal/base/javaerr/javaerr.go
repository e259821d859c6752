// Package javaerr defines errors that carry the name of a Java exception class. Clients receive the name in an
// org.apache.hadoop.ipc.RemoteException, and logs, metrics and operators depend on it.
package javaerr

import (
	"errors"
	"fmt"
	"regexp"
)

// Class is the binary name of a Java exception class, such as "java.io.IOException".
type Class string

// Exception classes that the Java JournalNode returns to its clients.
const (
	IOException           Class = "java.io.IOException"
	FileNotFound          Class = "java.io.FileNotFoundException"
	MalformedURL          Class = "java.net.MalformedURLException"
	IllegalArgument       Class = "java.lang.IllegalArgumentException"
	IllegalState          Class = "java.lang.IllegalStateException"
	Assertion             Class = "java.lang.AssertionError"
	Runtime               Class = "java.lang.RuntimeException"
	InvalidProtocolBuffer Class = "org.apache.hadoop.thirdparty.protobuf.InvalidProtocolBufferException"
	InconsistentFSState   Class = "org.apache.hadoop.hdfs.server.common.InconsistentFSStateException"
	IncorrectVersion      Class = "org.apache.hadoop.hdfs.server.common.IncorrectVersionException"
	HTTPGetFailed         Class = "org.apache.hadoop.hdfs.server.common.HttpGetFailedException"
	JournalNotFormatted   Class = "org.apache.hadoop.hdfs.qjournal.protocol.JournalNotFormattedException"
	JournalOutOfSync      Class = "org.apache.hadoop.hdfs.qjournal.protocol.JournalOutOfSyncException"
	NewerTxnID            Class = "org.apache.hadoop.hdfs.qjournal.server.NewerTxnIdException"
	CacheMiss             Class = "org.apache.hadoop.hdfs.qjournal.server.JournaledEditsCache$CacheMissException"
	DiskError             Class = "org.apache.hadoop.util.DiskChecker$DiskErrorException"
)

// SameNode indicates that a JournalNode has sent an RPC to itself. The class is specific to gojn, and Java clients
// never receive it.
const SameNode Class = "gojn.SameNodeException"

// An Error is an error with a Java exception class. The client sees Message. Cause is optional; it is available to
// errors.Is and errors.As but is not appended to the message.
type Error struct {
	Class   Class
	Message string
	Cause   error
}

// New returns an Error with a formatted message. As in fmt.Errorf, a %w verb sets the cause.
func New(class Class, format string, args ...any) *Error {
	err := fmt.Errorf(format, args...)
	cause := errors.Unwrap(err)
	if several, ok := err.(interface{ Unwrap() []error }); ok {
		cause = errors.Join(several.Unwrap()...)
	}
	return &Error{Class: class, Message: err.Error(), Cause: cause}
}

func (e *Error) Error() string { return e.Message }
func (e *Error) Unwrap() error { return e.Cause }

// JavaClass returns the class name to send to the client. Package hadooprpc checks errors for this method.
func (e *Error) JavaClass() string { return string(e.Class) }

// ClassOf returns the first Java class found in err's chain, or IOException if there is none.
func ClassOf(err error) Class {
	type withClass interface {
		error
		JavaClass() string
	}
	if j, ok := errors.AsType[withClass](err); ok {
		return Class(j.JavaClass())
	}
	return IOException
}

// plainReplacements lists the substitutions that Plain applies, in order. A class name with no message after it is
// kept, because it is the only information about the error.
var plainReplacements = []struct {
	java  *regexp.Regexp
	plain string
}{
	{regexp.MustCompile(`For input string: (".*?" is not as a JournalNode)`), "$1"},
	{regexp.MustCompile(`For input string: "`), `not a number: "`},
	{regexp.MustCompile(`NumberFormatException: (null\b|Cannot parse null string)`), "NumberFormatException: no number"},
	{regexp.MustCompile(`java\.net\.UnknownHostException: `), "unknown host: "},
	{regexp.MustCompile(`\b(javax?|org|com|gojn)(\.\w+)*\.[A-Z][\w$]*(Exception|Error): +(\S)`), "$4"},
}

// Plain rewrites an error message for human readers by removing Java class names. It takes a string because many
// messages come from other nodes. Do not use it on messages that are sent to Hadoop clients or that other code will
// match.
func Plain(text string) string {
	for _, w := range plainReplacements {
		for w.java.MatchString(text) { // repeat, because a wrapped exception's class may follow immediately
			text = w.java.ReplaceAllString(text, w.plain)
		}
	}
	return text
}
