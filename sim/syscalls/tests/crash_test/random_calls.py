"""Makes random file system calls in the current directory. Usage: random_calls.py SEED COUNT"""

import fcntl
import os
import random
import sys
import threading

rng = random.Random(int(sys.argv[1]))
root = os.getcwd()
top = os.open(".", os.O_RDONLY)
files = [os.open("a", os.O_RDWR | os.O_CREAT)]
NAMES = ["a", "b", "c", "d", "e", "d/a", "d/e", "e/a", "d/../c", "./d//b"]
FLAGS = [0, 0, os.O_TRUNC, os.O_APPEND, os.O_EXCL, os.O_DSYNC]


def name():
    return rng.choice(["", root + "/"]) + rng.choice(NAMES)


def file():
    return rng.choice(files)


def size():
    return rng.randrange(2000)


def data():
    return rng.randbytes(size())


def in_child():
    # The child shares offsets, but not the table, the umask or the working directory.
    descriptor, chunk = file(), data()
    if os.fork() == 0:
        try:
            os.write(descriptor, chunk)
            os.close(descriptor)
            os.umask(0o077)
            os.chdir("d")
            os.write(os.open("../child", os.O_WRONLY | os.O_CREAT), chunk)
        finally:
            os._exit(0)
    os.wait()


def in_thread():
    thread = threading.Thread(target=step)
    thread.start()
    thread.join()


CALLS = [
    lambda: files.append(os.open(name(), os.O_RDWR | os.O_CREAT | rng.choice(FLAGS), 0o666)),
    lambda: files.append(os.open(name(), os.O_RDWR | os.O_CREAT, 0o640, dir_fd=top)),
    lambda: files.append(os.open(".", os.O_RDWR | os.O_TMPFILE, 0o600)),
    lambda: files.append(os.dup(file())),
    lambda: os.dup2(file(), file()),
    lambda: len(files) > 4 and os.close(files.pop(0)),
    lambda: fcntl.fcntl(file(), fcntl.F_SETFL, rng.choice([0, os.O_APPEND])),
    lambda: os.write(file(), data()),
    lambda: os.writev(file(), [data(), data()]),
    lambda: os.pwrite(file(), data(), size()),
    lambda: os.pwritev(file(), [data()], rng.choice([-1, size()]), rng.choice([os.RWF_DSYNC, os.RWF_APPEND])),
    lambda: os.read(file(), size()),
    lambda: os.readv(file(), [bytearray(size())]),
    lambda: os.preadv(file(), [bytearray(size())], rng.choice([-1, size()]), os.RWF_HIPRI),
    lambda: os.lseek(file(), size(), rng.choice([os.SEEK_SET, os.SEEK_CUR, os.SEEK_END])),
    lambda: os.ftruncate(file(), size()),
    lambda: os.truncate(name(), size()),
    lambda: os.posix_fallocate(file(), size(), size()),
    lambda: os.copy_file_range(file(), file(), size(), rng.choice([None, size()]), rng.choice([None, size()])),
    lambda: os.sendfile(os.open("sent", os.O_WRONLY | os.O_CREAT), file(), rng.choice([None, size()]), size()),
    lambda: os.mkdir(name()),
    lambda: os.rmdir(name()),
    lambda: os.unlink(name(), dir_fd=top),
    lambda: os.rename(name(), name()),
    lambda: os.link(name(), name(), src_dir_fd=top),
    lambda: os.link(f"/proc/self/fd/{file()}", name(), dst_dir_fd=top),
    lambda: os.symlink(rng.choice(["a", "d", root + "/e"]), name()),
    lambda: os.chmod(name(), rng.choice([0o700, 0o755])),
    lambda: os.fchmod(file(), rng.choice([0o700, 0o755])),
    lambda: os.umask(rng.choice([0o002, 0o027])),
    in_child,
    in_thread,
]


def step():
    try:
        rng.choice(CALLS)()
    except OSError:
        pass


for _ in range(int(sys.argv[2])):
    step()
    # A later call may destroy the evidence of an earlier mistake, so copy it aside now and then.
    if rng.random() < 0.1:
        with open(f"copy-{rng.random()}", "wb") as copy:
            os.copy_file_range(file(), copy.fileno(), 1 << 20, 0)
