#!/bin/sh
# Makes one git commit. Run `setup` in an empty directory, and give storm the other two.
#
#   git.sh setup | workload [GIT OPTION...] | check
set -eu

# Use git's defaults, whatever the user has configured.
export GIT_CONFIG_GLOBAL=/dev/null GIT_CONFIG_NOSYSTEM=1 GIT_DIR=.git GIT_WORK_TREE=.

case ${1-} in
setup)
    git init --quiet --template= --initial-branch=main
    git config user.name Ada
    git config user.email ada@example.com
    git commit --quiet --allow-empty --message first
    echo text >file
    git add file
    ;;
workload)
    shift
    git "$@" commit --quiet --message second
    git rev-parse HEAD
    ;;
check)
    git fsck --no-dangling --no-reflogs || exit 2
    if read -r commit; then
        [ "$(git rev-parse HEAD)" = "$commit" ] || { echo "commit $commit is lost"; exit 1; }
    fi
    ;;
*)
    echo "usage: $0 setup | workload [GIT OPTION...] | check" >&2
    exit 64
    ;;
esac
