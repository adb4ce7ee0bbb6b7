#!/usr/bin/env python3
"""Synced, atomic commits to LevelDB, RocksDB or LMDB, through the C interface of the installed library.

    stores.py leveldb|rocksdb|lmdb setup|workload|check

The check exits with 1 if an acknowledged commit is lost, 2 if the store fails, and 3 if its rows are not those after any commit.
"""

import os
import sys
from collections.abc import Callable
from ctypes import CDLL, Structure, byref, c_char_p, c_size_t, c_void_p, string_at
from hashlib import shake_128

COMMITS = 48
COMMITS_A_SESSION = 24

Rows = dict[bytes, bytes]


class StoreError(Exception):
    pass


class LevelDb:
    """Also RocksDB, whose functions differ only in their prefix."""

    def __init__(self, prefix: str) -> None:
        self.prefix = prefix
        self.library = CDLL(f"lib{prefix}.so")
        options = self.call("options_create")
        self.call("options_set_create_if_missing", options, 1)
        # Both raise it to their minimum, 64 KiB, so that the workload has flushes.
        self.call("options_set_write_buffer_size", options, c_size_t(1))
        self.db = self.checked("open", options, b"db")

    def call(self, name: str, *arguments: object) -> c_void_p:
        function = self.library[f"{self.prefix}_{name}"]
        function.restype = c_void_p
        return c_void_p(function(*arguments))

    def checked(self, name: str, *arguments: object) -> c_void_p:
        error = c_char_p()
        result = self.call(name, *arguments, byref(error))
        if error.value:
            raise StoreError(error.value.decode(errors="replace"))
        return result

    def commit(self, rows: Rows) -> None:
        batch = self.call("writebatch_create")
        for key, value in rows.items():
            self.call("writebatch_put", batch, key, c_size_t(len(key)), value, c_size_t(len(value)))
        options = self.call("writeoptions_create")
        self.call("writeoptions_set_sync", options, 1)
        self.checked("write", self.db, options, batch)

    def get(self, key: bytes) -> bytes | None:
        size = c_size_t()
        value = self.checked("get", self.db, self.call("readoptions_create"), key, c_size_t(len(key)), byref(size))
        return string_at(value, size.value) if value else None

    def compact(self) -> None:
        self.call("compact_range", self.db, None, c_size_t(0), None, c_size_t(0))

    def close(self) -> None:
        self.call("close", self.db)


class Slice(Structure):
    _fields_ = (("size", c_size_t), ("data", c_void_p))


class Lmdb:
    NOT_FOUND = -30798

    def __init__(self) -> None:
        self.library = CDLL("liblmdb.so")
        self.environment = c_void_p()
        self.call("env_create", byref(self.environment))
        self.call("env_set_mapsize", self.environment, c_size_t(1 << 30))
        self.call("env_open", self.environment, b".", 0, 0o644)

    def call(self, name: str, *arguments: object) -> bool:
        status: int = self.library[f"mdb_{name}"](*arguments)
        if status not in (0, self.NOT_FOUND):
            raise StoreError(f"mdb_{name} returns {status}")
        return status == 0

    def begin(self) -> tuple[c_void_p, int]:
        transaction = c_void_p()
        table = c_size_t()
        self.call("txn_begin", self.environment, None, 0, byref(transaction))
        self.call("dbi_open", transaction, None, 0, byref(table))
        return transaction, table.value

    @staticmethod
    def slice_of(data: bytes) -> object:
        return byref(Slice(len(data), c_void_p.from_buffer(c_char_p(data))))

    def commit(self, rows: Rows) -> None:
        transaction, table = self.begin()
        for key, value in rows.items():
            self.call("put", transaction, table, self.slice_of(key), self.slice_of(value), 0)
        self.call("txn_commit", transaction)

    def get(self, key: bytes) -> bytes | None:
        transaction, table = self.begin()
        found = Slice()
        exists = self.call("get", transaction, table, self.slice_of(key), byref(found))
        value = string_at(found.data, found.size) if exists else None
        self.library.mdb_txn_abort(transaction)
        return value

    def compact(self) -> None:
        """LMDB reuses its pages instead."""

    def close(self) -> None:
        self.library.mdb_env_close(self.environment)


Store = LevelDb | Lmdb
STORES: dict[str, Callable[[], Store]] = {
    "leveldb": lambda: LevelDb("leveldb"),
    "rocksdb": lambda: LevelDb("rocksdb"),
    "lmdb": Lmdb,
}


def rows_of(commit: int) -> Rows:
    value = shake_128(b"%d" % commit).digest(commit * 613 % 5000)
    return {b"a%d" % (commit % 7): value, b"last": b"%d" % commit, b"z%d" % (commit % 5): value}


def rows_after(last: int) -> Rows:
    return {key: value for commit in range(1, last + 1) for key, value in rows_of(commit).items()}


def setup(open_store: Callable[[], Store]) -> int:
    open_store().close()
    return 0


def workload(open_store: Callable[[], Store]) -> int:
    for first in range(1, COMMITS, COMMITS_A_SESSION):
        store = open_store()
        for commit in range(first, first + COMMITS_A_SESSION):
            store.commit(rows_of(commit))
            os.write(1, b"%d\n" % commit)
        store.compact()
        store.close()
    return 0


def check(open_store: Callable[[], Store]) -> int:
    acknowledged = len(sys.stdin.readlines())
    store = open_store()
    found = {key: value for key in rows_after(COMMITS) if (value := store.get(key)) is not None}
    store.close()
    last = int(found.get(b"last", b"0"))
    if found != rows_after(last):
        print(f"the rows are not those after commit {last}")
        return 3
    if last < acknowledged:
        print(f"commit {acknowledged} is lost")
        return 1
    return 0


def main() -> int:
    commands = {"setup": setup, "workload": workload, "check": check}
    match sys.argv[1:]:
        case [store, command] if store in STORES and command in commands:
            try:
                return commands[command](STORES[store])
            except StoreError as error:
                print(f"{store} fails: {error}")
                return 2
        case _:
            print(__doc__, file=sys.stderr)
            return 64


if __name__ == "__main__":
    sys.exit(main())
