package hadoopconf

// NeededFiles returns the files that reading a node's configuration opens or looks for: the site files, all that they include, and
// the stores of passwords. Unless complete, a mistake may have ended the reading before it came to all.
func NeededFiles(o Options) (names []string, complete bool) {
	read := o.ReadFile
	if read == nil {
		read = readFile
	}
	o.ReadFile = func(name string) ([]byte, error) {
		names = append(names, name)
		return read(name)
	}
	c, err := Load(o)
	if err == nil {
		_, _, err = ReadJournalNode(c) // it reads the policy and the files of TLS
	}
	return names, err == nil
}
