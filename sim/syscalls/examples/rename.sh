#!/bin/sh
# Replaces a file by writing a new one and renaming it. Run `setup` in an empty directory, and give storm the other two.
#
#   rename.sh setup | workload unsynced | workload synced | check
set -eu

case "$*" in
setup)
    echo old >config
    ;;
"workload unsynced")
    echo new >config.tmp
    mv config.tmp config
    echo saved
    ;;
"workload synced")
    echo new >config.tmp
    sync config.tmp
    mv config.tmp config
    sync .
    echo saved
    ;;
check)
    # Standard input is what the workload had printed.
    grep -qx -e old -e new config || { echo "config is neither old nor new"; exit 2; }
    if grep -q saved; then
        grep -qx new config || { echo "config was saved, but is old"; exit 1; }
    fi
    ;;
*)
    echo "usage: $0 setup | workload unsynced | workload synced | check" >&2
    exit 64
    ;;
esac
