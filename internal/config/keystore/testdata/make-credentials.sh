#!/bin/sh
# Makes the stores of passwords in a directory given as $1, as operators do: with Hadoop's CredentialShell (hadoop credential create)
# and a JDK's keytool. $2 and $3 are the directories of jars of Hadoop 3.4.2 and 2.7.7 that compat-tests/fetch prints.
set -eu
cd "$1"
new="$2/lib/*" old="$3/lib/*"
export LC_ALL=C.UTF-8
unset HADOOP_CREDSTORE_PASSWORD
# The password is hashed 10,000 times, the least that the JDK takes, for the sake of the tests; in keytool's store 200,000, the default.
create() { # class path, provider, alias, value
  java -Djdk.jceks.iterationCount=10000 -cp "$1" org.apache.hadoop.security.alias.CredentialShell create "$3" -value "$4" -provider "$2" >/dev/null 2>&1
}
# The default password of a provider, none.
create "$new" "localjceks://file$PWD/hadoop-3.4.2.jceks" ssl.server.keystore.password storepass
create "$new" "localjceks://file$PWD/hadoop-3.4.2.jceks" ssl.server.keystore.keypassword keypass
create "$new" "localjceks://file$PWD/hadoop-3.4.2.jceks" ssl.client.truststore.password 'pässwörd €𝄞'
HADOOP_CREDSTORE_PASSWORD=credpass
export HADOOP_CREDSTORE_PASSWORD
create "$old" "jceks://file$PWD/hadoop-2.7.7.jceks" ssl.server.keystore.password storepass
rm -f .hadoop-2.7.7.jceks.crc
# keytool's, beside a key and a certificate; one secret has a password of its own.
k() { keytool "$@" -keystore keytool.jceks -storetype jceks -storepass credpass >/dev/null 2>&1; }
k -genkeypair -alias jn -keyalg ec -groupname secp256r1 -dname CN=jn1.example.org -validity 36500 -keypass credpass
k -exportcert -alias jn -file jn.crt
k -importcert -noprompt -alias ca -file jn.crt
rm -f jn.crt
printf 'storepass\nstorepass\n' | k -importpass -alias ssl.server.keystore.password -keypass credpass
printf 'storepass\nstorepass\n' | k -importpass -alias odd -keypass another
