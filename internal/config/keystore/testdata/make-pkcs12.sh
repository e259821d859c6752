#!/bin/sh
# Makes, of what make.sh has left in the directory $1, the PKCS12 stores that other tools and settings write.
set -eu
cd "$1"
openssl pkcs12 -in chain.p12 -passin pass:storepass -nodes -out jn.pem
p12() { file=$1; shift; openssl pkcs12 -export -name jn -in jn.pem -out "$file" "$@"; }
p12 empty.p12 -passout pass:
p12 legacy.p12 -passout pass:storepass -legacy
p12 clear.p12 -passout pass: -nomac -keypbe NONE -certpbe NONE
# As the JDK's own cacerts: no MAC, and certificates that are not encrypted.
for store in chain trust; do
  keytool -J-Dkeystore.pkcs12.macAlgorithm=NONE -J-Dkeystore.pkcs12.certProtectionAlgorithm=NONE -importkeystore -srckeystore $store.p12 \
    -srcstorepass storepass -destkeystore $store-nomac.p12 -deststorepass storepass 2>/dev/null
done
rm jn.pem
