/* Replaces libfiu's POSIX preloader with only two failure points. See FailingSyncs.java. */
#define _GNU_SOURCE
#include <errno.h>
#include <sys/syscall.h>
#include <unistd.h>

int fiu_fail(const char *name);

static int sync_or_fail(const char *point, long call, int fd) {
  if (!fiu_fail(point)) return syscall(call, fd);
  errno = EIO;
  return -1;
}

int fsync(int fd) { return sync_or_fail("posix/io/sync/fsync", SYS_fsync, fd); }

int fdatasync(int fd) { return sync_or_fail("posix/io/sync/fdatasync", SYS_fdatasync, fd); }
