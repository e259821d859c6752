package hadoopconf

import (
	"os"
	"strings"
)

// Before3 reports whether gojn.compat.release names a release before 3.minor.
func (c *Configuration) Before3(minor int) bool {
	return c.options.version.within(hadoopVersion{2, 0, 0}, hadoopVersion{3, minor - 1, latest})
}

// Variable returns the value of env:NAME or sys:NAME, as hadoop-metrics2.properties has them between ${ and }.
func (o Options) Variable(variable string) (value string, set bool) {
	if o.Env == nil {
		o.Env = os.LookupEnv
	}
	switch kind, name, _ := strings.Cut(variable, ":"); kind {
	case "env":
		value, set = o.Env(name)
	case "sys":
		value, set = systemProperties(o)[name]
	}
	return value, set
}
