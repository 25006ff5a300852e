/* A preloaded library that delays fsync and fdatasync. SyncDelay.java describes its files. */
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdio.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static long long now_millis(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1000LL + now.tv_nsec / 1000000;
}

static long long delay_millis(void) {
  long long millis = 0;
  FILE *file = fopen("sync.delay", "re");
  if (file == NULL) return 0;
  if (fscanf(file, "%lld", &millis) != 1) millis = 0;
  fclose(file);
  return millis;
}

/* Rereads the delay while it waits, so that ending the fault releases the pending syncs. */
static void delay(void) {
  if (delay_millis() == 0) return;
  long long start = now_millis();
  int hit = open("sync.hit", O_CREAT | O_WRONLY | O_CLOEXEC, 0644);
  if (hit >= 0) close(hit);
  while (now_millis() - start < delay_millis()) usleep(20000);
}

int fsync(int fd) {
  delay();
  return syscall(SYS_fsync, fd);
}

int fdatasync(int fd) {
  delay();
  return syscall(SYS_fdatasync, fd);
}
