#!/bin/sh
# Runs dt on the Node of this archive. It may be called through a symbolic link.
self=$(command -p readlink -f -- "$0") || exit
lib=${self%/*/*}/lib
exec "$lib/node" "$lib/dt" "$@"
