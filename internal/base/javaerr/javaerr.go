// Package javaerr has errors with the name of a Java class, which clients get (org.apache.hadoop.ipc.RemoteException). Logs,
// metrics and operators depend on the names.
package javaerr

import (
	"errors"
	"fmt"
	"regexp"
)

// Class is the binary name of a Java exception class, such as "java.io.IOException".
type Class string

// The classes that a Java JournalNode answers with.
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

// SameNode is gojn's own: a JournalNode has asked itself. Java clients never get it.
const SameNode Class = "gojn.SameNodeException"

// Error is an error with a Java class. Message is what the client sees; Cause, if any, is for errors.Is and errors.As and
// is not appended to the message.
type Error struct {
	Class   Class
	Message string
	Cause   error
}

// New makes an Error; %w in format sets the cause, as in fmt.Errorf.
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

// JavaClass is the name that goes on the wire; hadooprpc looks for this method.
func (e *Error) JavaClass() string { return string(e.Class) }

// ClassOf returns the class of the first error in err's chain that has one; IOException if none has.
func ClassOf(err error) Class {
	var j interface {
		error
		JavaClass() string
	}
	if errors.As(err, &j) {
		return Class(j.JavaClass())
	}
	return IOException
}

// plainWords are applied in this order. A class without a message stays: it is all that is known.
var plainWords = []struct {
	java  *regexp.Regexp
	plain string
}{
	{regexp.MustCompile(`For input string: (".*?" is not as a JournalNode)`), "$1"},
	{regexp.MustCompile(`For input string: "`), `not a number: "`},
	{regexp.MustCompile(`NumberFormatException: (null\b|Cannot parse null string)`), "NumberFormatException: no number"},
	{regexp.MustCompile(`java\.net\.UnknownHostException: `), "unknown host: "},
	{regexp.MustCompile(`\b(javax?|org|com|gojn)(\.\w+)*\.[A-Z][\w$]*(Exception|Error): +(\S)`), "$4"},
}

// Plain returns the text of an error for people, without the names of Java's classes. It takes a text, as many come from other nodes.
// It is not for what goes to Hadoop's clients, nor for a text that is still to be matched.
func Plain(text string) string {
	for _, w := range plainWords {
		for w.java.MatchString(text) { // a cause may follow its wrapper directly
			text = w.java.ReplaceAllString(text, w.plain)
		}
	}
	return text
}
