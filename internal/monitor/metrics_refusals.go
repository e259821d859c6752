package monitor

import (
	"strings"

	"gojn/internal/base/javaerr"
)

// refusalReasons maps Java exception classes to values of the reason label. The list is fixed to bound the number of
// series, since an error from another node during a recovery may have any class.
var refusalReasons = func() map[javaerr.Class]string {
	names := map[javaerr.Class]string{}
	for _, class := range []javaerr.Class{
		javaerr.IOException,
		javaerr.FileNotFound,
		javaerr.MalformedURL,
		javaerr.IllegalArgument,
		javaerr.IllegalState,
		javaerr.Assertion,
		javaerr.InconsistentFSState,
		javaerr.IncorrectVersion,
		javaerr.HTTPGetFailed,
		javaerr.JournalNotFormatted,
		javaerr.JournalOutOfSync,
	} {
		names[class] = string(class[strings.LastIndexByte(string(class), '.')+1:])
	}
	return names
}()

func refusalReason(err error) string {
	if name, ok := refusalReasons[javaerr.ClassOf(err)]; ok {
		return name
	}
	return "other"
}
