#!/bin/sh
# Makes the PEM files of this directory with openssl from its other stores. The password of the encrypted keys is keypass.
set -eu
cd "$(dirname "$0")"
openssl pkcs12 -in chain.p12 -passin pass:storepass -nodes -out chain.pem # with the text that openssl puts between
openssl pkcs12 -in trust.p12 -passin pass:storepass -nokeys -out trust.pem
openssl pkcs12 -in ec.p12 -passin pass:storepass -nodes -nocerts -out key.tmp
openssl pkey -in key.tmp -aes256 -passout pass:keypass -out encrypted.pem
openssl pkey -in key.tmp -aes256 -passout pass:keypass -traditional -out encrypted-traditional.pem
rm -f key.tmp
