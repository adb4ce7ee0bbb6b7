#!/bin/sh
# Puts keys into one etcd member, which takes a snapshot on the way. Run `setup` in an empty directory, and give storm the other two.
#
#   etcd.sh setup | workload | check
set -eu

# etcd wants the form of an address. These are Unix sockets in the current directory.
clients=unix://clients:0
peers=unix://peers:0

cli() {
    etcdctl --endpoints "$clients" "$@"
}

# Fails if the server refuses to start.
start() {
    etcd --data-dir data --listen-client-urls "$clients" --advertise-client-urls "$clients" --listen-peer-urls "$peers" \
        --initial-advertise-peer-urls "$peers" --initial-cluster "default=$peers" --heartbeat-interval 10 --election-timeout 50 \
        --snapshot-count 8 --logger zap --log-level error &
    server=$!
    until [ -S clients:0 ] && cli --command-timeout 200ms get key >/dev/null 2>&1; do
        kill -0 "$server" 2>/dev/null || return
        sleep 0.05
    done
}

stop() {
    kill "$server"
    # It ends by the signal.
    wait "$server" || true
}

case ${1-} in
setup)
    start
    stop
    ;;
workload)
    start >&2
    for key in 1 2 3 4 5 6 7 8; do
        cli put "key$key" "$(printf "%0${key}99d" 0)" >/dev/null
        echo "key$key"
    done
    stop
    ;;
check)
    # storm stops the server when the check ends.
    start || exit 2
    found=$(cli get --prefix --keys-only key)
    while read -r key; do
        echo "$found" | grep -qx "$key" || { echo "$key is lost"; exit 1; }
    done
    ;;
*)
    echo "usage: $0 setup | workload | check" >&2
    exit 64
    ;;
esac
