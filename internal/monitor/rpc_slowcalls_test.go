package monitor

import (
	"io"
	"testing"

	"gojn/hadooprpc"
	"gojn/internal/base/logging"
)

// TestSlowCallsForgetUnknownMethods: method names that a client has made up are not kept in memory.
func TestSlowCallsForgetUnknownMethods(t *testing.T) {
	slow := NewSlowCalls(0, logging.NewLogger(io.Discard))
	slow.CallDone(hadooprpc.CallInfo{Method: "made up"})
	slow.CallDone(hadooprpc.CallInfo{Method: "isFormatted", Resolved: true})
	if len(slow.methods) != 1 || slow.methods["isFormatted"] == nil {
		t.Errorf("%d methods are kept", len(slow.methods))
	}
}
