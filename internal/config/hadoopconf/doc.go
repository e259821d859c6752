// Package hadoopconf reads Hadoop's configuration files by Hadoop's rules and extracts the settings of a JournalNode.
//
// [Load] reads the files into a [Configuration], and [ReadJournalNode] parses and validates its values into a
// [JournalNode]. Each key is declared once, in the file for the feature that it configures. For example, rpc.go
// contains the keys of the RPC port, the struct that holds their values, and the function that reads them. Other
// packages use these structs instead of key names. The tables in docs/configuration.md are generated from the
// declarations.
//
// These files load the configuration:
//
//   - load.go, configuration.go: the order in which files are read, and the resulting properties
//   - genericoptions.go, environment.go: properties from the command line and the environment
//   - variables.go, sinkvariables.go: ${name} in site files and in hadoop-metrics2.properties
//   - deprecatedkeys.go, release.go: deprecated key names, and defaults that depend on the Hadoop version
//   - readfiles.go: tracking of the files that a configuration depends on
//
// These files turn properties into settings:
//
//   - key.go, read.go, errors.go: declaring keys, reading them, and reporting invalid values
//   - journalnode.go: the complete settings of a JournalNode
//   - editsdir.go, otherdirs.go: the edits directories
//   - sync.go, scrub.go: the edits cache, JournalNode sync, and the scan for corruption
//   - rpc.go, http.go, https.go: the ports
//   - sslfile.go, secrets.go, credentialproviders.go, redact.go: keystores and passwords
//   - kerberos.go, protection.go: Kerberos and the SASL protection level
//   - webaccess.go, webfilters.go: HTTP authentication with and without Kerberos
//   - authorization.go, groups.go, ldap.go: ACLs and group mapping
//   - logging.go, monitoring.go: the log and metrics export
//   - unsupported.go: the keys that gojn ignores
package hadoopconf

//go:generate go test -run TestConfigurationDocument -update .
