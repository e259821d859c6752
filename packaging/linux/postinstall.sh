#!/bin/sh
exec /usr/bin/gojn-switch install
