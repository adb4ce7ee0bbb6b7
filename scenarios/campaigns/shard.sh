#!/bin/sh
# One shard of four time-boxed campaigns; see README.md. Needs `storm` on the PATH.
#
#   shard.sh NAME I/N DIR [OPTION...]    NAME selects the seeds; the options go to `storm fuzz`
set -u
[ $# -ge 3 ] && [ -n "$1" ] || { echo "usage: shard.sh NAME I/N DIR [OPTION...]" >&2; exit 2; }
name=$1 shard=$2 out=$3
shift 3
own=$out/shard-${shard%/*}
# One of 10^8 blocks of 10^7 seeds.
block=$(($(printf %s "$name" | cksum | cut -d ' ' -f 1) % 100000000 * 10000000))
status=0

# campaign DIRECTORY SEED_OFFSET ARGUMENT...: a failure does not keep the later campaigns from running.
# The offset keeps two campaigns of generated scenarios from running the same seed.
campaign() {
    directory=$own/$1 first=$(($2 + block))
    shift 2
    seeds=$first..$((first + ${CAMPAIGN_SEEDS:-10000000} - 1))
    echo "== $directory: seeds $seeds"
    storm fuzz "$@" --seeds "$seeds" --shard "$shard" --time "${CAMPAIGN_TIME:-15m}" --out "$directory"
    code=$?
    if [ "$status" -eq 0 ] || [ "$code" -eq 1 ]; then status=$code; fi
}

campaign library 0 "$@"
campaign swarm 0 swarm "$@"
campaign transactions 1000000000000000 swarm --with transactions "$@"
campaign tables 2000000000000000 swarm --with tables "$@"

# Where the shards share DIR, the last to finish writes the report.
if touch "$own/finished" && [ "$(find "$out"/shard-*/finished | wc -l)" -eq "${shard#*/}" ]; then
    storm report campaign "$out" || exit
fi
exit "$status"
