package hadoopconf

import (
	"os"
	"strings"
)

// Before3 reports whether gojn.compat.release names a release before 3.minor.
func (c *Configuration) Before3(minor int) bool {
	return c.options.version.within(hadoopVersion{2, 0, 0}, hadoopVersion{3, minor - 1, latest})
}

// Variables returns the look-up of env:NAME and sys:NAME, as hadoop-metrics2.properties has them between ${ and }.
func (o Options) Variables() func(variable string) (value string, set bool) {
	if o.Env == nil {
		o.Env = os.LookupEnv
	}
	system := systemProperties(o)
	return func(variable string) (value string, set bool) {
		switch kind, name, _ := strings.Cut(variable, ":"); kind {
		case "env":
			value, set = o.Env(name)
		case "sys":
			value, set = system[name]
		}
		return value, set
	}
}
