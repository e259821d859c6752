package security

import (
	"slices"
	"sync/atomic"
	"time"

	"gojn/internal/base/jmx"
)

// ugiMetrics counts keytab logins and group lookups (Java UserGroupInformation.UgiMetrics).
type ugiMetrics struct {
	loginSuccess, loginFailure, getGroups jmx.Rate

	renewalFailures      atomic.Int64 // reset by each successful login
	renewalFailuresTotal atomic.Int64
}

// recordLogin records a login attempt. It is the kerberos.Login.Observe callback.
func (m *ugiMetrics) recordLogin(took time.Duration, renewal bool, err error) {
	if err == nil {
		m.loginSuccess.Add(took)
		m.renewalFailures.Store(0)
		return
	}
	m.loginFailure.Add(took)
	if renewal {
		m.renewalFailures.Add(1)
		m.renewalFailuresTotal.Add(1)
	}
}

func (m *ugiMetrics) bean(hostname string) jmx.Bean {
	return jmx.Bean{Name: "Hadoop:service=JournalNode,name=UgiMetrics", ModelerType: "UgiMetrics", Attrs: slices.Concat(
		[]jmx.Attr{{Name: "tag.Context", Value: "ugi"}, {Name: "tag.Hostname", Value: hostname}},
		m.getGroups.Attrs("GetGroups"), m.loginFailure.Attrs("LoginFailure"), m.loginSuccess.Attrs("LoginSuccess"),
		[]jmx.Attr{
			{Name: "RenewalFailures", Value: m.renewalFailures.Load()},
			{Name: "RenewalFailuresTotal", Value: m.renewalFailuresTotal.Load()},
		})}
}
