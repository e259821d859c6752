package conffile

import (
	"io/fs"
	"os"

	"gojn/internal/base/unsupported"
)

// These limits apply to a site file together with everything that it includes through <include> elements or entities.
// Text is counted each time it is included, so that a few small files or entities cannot expand exponentially.
const (
	maxBytes      = 16 << 20
	maxInclusions = 100_000 // Hadoop 3's limit on entity expansions
	maxDepth      = 32
)

// A usage tracks the resources that a site file has consumed, to enforce the limits.
type usage struct{ bytes, inclusions, depth int }

// A limitError reports that a limit was exceeded. It aborts parsing even within a DTD, where other errors are only
// warnings.
type limitError string

func (e limitError) Error() string { return string(e) }

func (u *usage) addBytes(n int) error {
	u.bytes += n
	if u.bytes > maxBytes {
		return limitError(unsupported.FileSize.Sprintf(
			"the site file and its includes total more than %d MiB", maxBytes>>20))
	}
	return nil
}

// withInclusion calls read to process an included file or entity, unless that would exceed the limit on the number or
// depth of inclusions.
func (u *usage) withInclusion(read func() error) error {
	u.inclusions++
	if u.inclusions > maxInclusions {
		return limitError(unsupported.FileSize.Sprintf("files and entities are included more than %d times", maxInclusions))
	}
	if u.depth == maxDepth {
		return limitError(unsupported.FileSize.Sprintf(
			"includes and entities are nested more than %d deep (does a file include itself?)", maxDepth))
	}
	u.depth++
	defer func() { u.depth-- }()
	return read()
}

// readIncluded returns the contents of an included file and counts them toward the size limit. It rejects pipes and
// devices, which could block startup forever.
func (p *parser) readIncluded(path string) ([]byte, error) {
	// Missing files and directories are left for ReadFile to report.
	if info, err := os.Stat(path); err == nil && info.Mode().Type()&^fs.ModeDir != 0 {
		return nil, unsupported.RemoteFile.Errorf("%s is not a regular file", path)
	}
	raw, err := p.ReadFile(path)
	if err != nil {
		return nil, err
	}
	return raw, p.used.addBytes(len(raw))
}
