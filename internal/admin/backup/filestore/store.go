// Package filestore defines what a backup needs from the file system that holds it, and the classes of errors that decide whether a
// backup is corrupt, and whether a retry may help.
package filestore

import "io"

// Only the owner may read a backup, because images and edits contain delegation token keys.
const (
	DirMode  = 0o700
	FileMode = 0o600
)

// A Store is a file system that holds backups. Paths are absolute. The effects of Mkdir, MkdirAll, Write and RenameDir
// are durable when they return, as far as the file system allows. The methods List, Files, Read and Size classify their errors
// with WrapAccessError. A Store is safe for concurrent use.
type Store interface {
	// List returns the sorted names of the subdirectories of dir.
	List(dir string) ([]string, error)
	// Files returns the sorted names of the files in dir.
	Files(dir string) ([]string, error)
	Read(name string, use func(io.Reader) error) error
	Size(name string) (int64, error)
	// Mkdir creates dir unless it already exists. It fails if the parent directory is missing.
	Mkdir(dir string) error
	MkdirAll(dir string) error
	// Write creates a file with the content that fill writes. It calls fill at most once.
	Write(name string, fill func(io.Writer) error) error
	// RenameDir renames a directory, and fails if the destination is a non-empty directory. It can also rename a file,
	// replacing any file at the destination.
	RenameDir(from, to string) error
	RemoveAll(dir string) error
	Close() error
}
