package restore

import (
	"fmt"

	"gojn/internal/admin/backup"
	"gojn/internal/admin/backup/filestore"
	"gojn/internal/base/shell"
)

// checkLaterBackup finds out whether an earlier restore has abandoned the target. Its latest transaction is then not the cluster's, so
// checkLaterBackup returns an error for "latest", and a warning for any other point.
func checkLaterBackup(target *backup.Target, journal string, to Point) (warnings []string, err error) {
	name, err := target.LaterBackup(journal)
	if name == "" {
		return nil, nil
	}
	name = shell.Quote(name)
	const alternative = "To use this backup anyway, specify a txid or a time"
	switch {
	case err != nil && to.latest:
		return nil, fmt.Errorf("the directory %s may have a newer backup from after an earlier restore, but cannot be read: %w. %s",
			name, filestore.AccessError{Err: err}, alternative)
	case err != nil:
		return []string{fmt.Sprintf("The directory %s may have a newer backup from after an earlier restore, but cannot be read: %v",
			name, err)}, nil
	case to.latest:
		return nil, filestore.Refusef("this backup was abandoned at an earlier restore, and %s has the newer backup: "+
			"restore from that target. %s", name, alternative)
	}
	return []string{fmt.Sprintf("This backup was abandoned at an earlier restore, and %s has the newer backup. "+
		"The txids of the two backups may stand for different operations.", name)}, nil
}
