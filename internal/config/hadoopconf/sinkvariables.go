package hadoopconf

import (
	"os"
	"strings"
)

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
