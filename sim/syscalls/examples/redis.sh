#!/bin/sh
# Sets three keys in Redis with an append-only file. Run `setup` in an empty directory, and give storm the other two.
#
#   redis.sh setup | workload everysec|always | check
set -eu

cli() {
    redis-cli -s redis.sock "$@"
}

# Starts a server on a Unix socket in the current directory. Fails if it refuses to start.
start() {
    redis-server --port 0 --unixsocket redis.sock --save '' --appendonly yes --appendfsync "$1" &
    server=$!
    until [ "$(cli ping 2>/dev/null)" = PONG ]; do
        kill -0 "$server" 2>/dev/null || return
        sleep 0.01
    done
}

stop() {
    cli shutdown
    wait "$server"
}

case ${1-} in
setup)
    start always >/dev/null
    stop
    ;;
workload)
    start "$2" >&2
    for key in a b c; do
        [ "$(cli set "$key" value)" = OK ]
        echo "$key"
    done
    stop
    ;;
check)
    # storm stops the server when the check ends.
    start no >redis.log || { tail -n 1 redis.log; exit 2; }
    while read -r key; do
        [ "$(cli get "$key")" = value ] || { echo "key $key is lost"; exit 1; }
    done
    ;;
*)
    echo "usage: $0 setup | workload everysec|always | check" >&2
    exit 64
    ;;
esac
