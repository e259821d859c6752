// Package jdk holds gojn's Kerberos against the JDK's, which is its specification: the same krb5.conf, keytabs and tickets, from
// MIT's KDC. It needs no Hadoop.
package jdk
