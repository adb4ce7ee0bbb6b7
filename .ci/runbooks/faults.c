// Preloaded into a node. Files in the directory $FAULTS turn faults on:
//   clock   the wall clock is ahead by the file's size in seconds
//   hang    syncs wait until the file is removed
//   slow    syncs take longer by the file's size in milliseconds
//   fail    syncs fail
#define _GNU_SOURCE
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

// The size of the fault's file, or -1 if the fault is off.
static long fault(const char *name) {
    char path[PATH_MAX];
    struct stat file;
    int earlier = errno;
    snprintf(path, sizeof path, "%s/%s", getenv("FAULTS"), name);
    long size = stat(path, &file) == 0 ? file.st_size : -1;
    errno = earlier;
    return size;
}

int clock_gettime(clockid_t clock, struct timespec *time) {
    int result = syscall(SYS_clock_gettime, clock, time);
    long ahead = clock == CLOCK_REALTIME ? fault("clock") : 0;
    if (result == 0 && ahead > 0) time->tv_sec += ahead;
    return result;
}

static int sync_with(long call, int descriptor) {
    while (fault("hang") >= 0) usleep(20000);
    long delay = fault("slow");
    if (delay > 0) usleep(delay * 1000);
    if (fault("fail") < 0) return syscall(call, descriptor);
    errno = EIO;
    return -1;
}

int fsync(int descriptor) { return sync_with(SYS_fsync, descriptor); }
int fdatasync(int descriptor) { return sync_with(SYS_fdatasync, descriptor); }
