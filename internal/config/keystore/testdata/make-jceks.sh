#!/bin/sh
# Makes JCEKS and BCFKS stores of those of make.sh, in a directory given as $1. $2 is Bouncy Castle's bcprov jar, which Hadoop has.
set -eu
cd "$1"
k() { keytool "$@" >/dev/null 2>&1; }
convert() { # from, to, type, rest
  from=$1 to=$2 type=$3
  shift 3
  k -importkeystore -srckeystore "$from" -srcstorepass storepass -destkeystore "$to" -deststoretype "$type" -deststorepass storepass "$@"
}
# A key with its own password and its chain, beside a secret key.
convert chain.jks chain.jceks jceks -srcalias jn -destkeypass keypass
k -genseckey -alias aes -keyalg aes -keysize 128 -keystore chain.jceks -storetype jceks -storepass storepass -keypass keypass
convert trust.jks trust.jceks jceks
# A JKS store that keytool has changed as one of JCEKS: its key is still encrypted as in JKS.
cp ec.jks once-jks.jceks
k -genseckey -alias aes -keyalg aes -keysize 128 -keystore once-jks.jceks -storetype jceks -storepass storepass -keypass storepass
convert chain.p12 chain.bcfks bcfks -providerclass org.bouncycastle.jce.provider.BouncyCastleProvider -providerpath "$2"
