// Package memfs provides file systems for tests. [Mem] keeps its files in memory, and simulates power failures, lost writes
// and a full disk. [Inject] wraps any vfs.FS to observe, fail or delay individual operations.
//
//	mem.go      Mem, its settings, and path lookup
//	ops.go      Mem's implementation of vfs.FS
//	file.go     Mem's implementation of vfs.File
//	content.go  synced and unsynced file data
//	crash.go    directory syncs and simulated power failures
//	space.go    capacity limits
//	inject.go   fault injection
package memfs
