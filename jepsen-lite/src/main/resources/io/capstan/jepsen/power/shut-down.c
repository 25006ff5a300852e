/* shut-down DIRECTORY IMAGE: stops the file system of DIRECTORY without flushing anything, but only
 * if it is on a loop device that IMAGE backs. The check and the request use one file descriptor, so
 * an unmount in between cannot redirect the request to the file system underneath. */
#include <fcntl.h>
#include <limits.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

/* ext4 and XFS share these numbers. */
#define SHUT_DOWN _IOR('X', 125, uint32_t)
#define NO_LOG_FLUSH 2

static int is_backed_by(int directory, const char *image) {
  struct stat mounted, expected, actual;
  char path[PATH_MAX + 1];
  if (fstat(directory, &mounted) != 0 || stat(image, &expected) != 0) return 0;
  snprintf(path, sizeof path, "/sys/dev/block/%u:%u/loop/backing_file", major(mounted.st_dev),
           minor(mounted.st_dev));
  FILE *file = fopen(path, "r");
  if (file == NULL) return 0;
  size_t length = fread(path, 1, PATH_MAX, file);
  fclose(file);
  if (length == 0) return 0;
  path[length - 1] = '\0'; /* the line break */
  return stat(path, &actual) == 0 && actual.st_dev == expected.st_dev &&
         actual.st_ino == expected.st_ino;
}

int main(int count, char **arguments) {
  if (count != 3) return 2;
  int directory = open(arguments[1], O_RDONLY | O_DIRECTORY);
  if (directory < 0) {
    perror(arguments[1]);
    return 1;
  }
  if (!is_backed_by(directory, arguments[2])) {
    fprintf(stderr, "%s is not a mount of %s, so it was left alone\n", arguments[1], arguments[2]);
    return 1;
  }
  uint32_t flags = NO_LOG_FLUSH;
  if (ioctl(directory, SHUT_DOWN, &flags) != 0) {
    perror("the file system cannot be shut down");
    return 1;
  }
  return 0;
}
