package hadoopconf

// Contents maps the names of files to their contents.
type Contents map[string][]byte

// Reading is a node's configuration with the files that it was read from.
type Reading struct {
	Settings *JournalNode
	Err      error // a mistake, which may have ended the reading before it came to all files
	// Needed are the files that were opened or looked for: the site files, all that they include, and the stores of passwords.
	Needed   []string
	Contents Contents
	// Replaced has the error of each file for which earlier contents were used.
	Replaced map[string]error
}

// ReadFiles reads a node's configuration. A file that cannot be read is taken from earlier, if it is there.
func ReadFiles(o Options, earlier Contents) *Reading {
	read := o.ReadFile
	if read == nil {
		read = readFile
	}
	r := &Reading{Contents: Contents{}, Replaced: map[string]error{}}
	o.ReadFile = func(name string) ([]byte, error) {
		r.Needed = append(r.Needed, name)
		data, err := read(name)
		if kept, ok := earlier[name]; ok && err != nil {
			data, r.Replaced[name], err = kept, err, nil
		}
		if err == nil {
			r.Contents[name] = data
		}
		return data, err
	}
	var c *Configuration
	c, r.Err = Load(o)
	if r.Err == nil {
		r.Settings, _, r.Err = ReadJournalNode(c) // it reads the policy and the files of TLS
	}
	return r
}
