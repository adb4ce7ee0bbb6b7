#!/bin/sh
# Commits two SQLite transactions. Run `setup` in an empty directory, and give storm the other two.
#
#   sqlite.sh setup | workload OFF|NORMAL|FULL|EXTRA | check
set -eu

case ${1-} in
setup)
    sqlite3 db 'CREATE TABLE t (id INTEGER PRIMARY KEY, name TEXT); CREATE INDEX by_name ON t (name)'
    ;;
workload)
    for id in 1 2; do
        sqlite3 db "PRAGMA synchronous = $2; INSERT INTO t VALUES ($id, 'row $id')"
        echo "$id"
    done
    ;;
check)
    # Different exit statuses keep corruption and lost commits apart in the report.
    integrity=$(sqlite3 db 'PRAGMA integrity_check' 2>&1) || true
    [ "$integrity" = ok ] || { echo "corrupt: $integrity"; exit 2; }
    while read -r id; do
        [ "$(sqlite3 db "SELECT count(*) FROM t WHERE id = $id")" = 1 ] || { echo "commit $id is lost"; exit 1; }
    done
    ;;
*)
    echo "usage: $0 setup | workload OFF|NORMAL|FULL|EXTRA | check" >&2
    exit 64
    ;;
esac
