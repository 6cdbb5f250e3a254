/* Preloaded into servers by disk.py. It makes fsync slow or hang, and notes how much of each file
   has been synchronised, so that a loss of power can take the rest. It also hides that the files
   are in memory, because a server would not move data in transit there. Reads of the values that a
   server keeps on disk can be slow, hang or return wrong bytes. */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { kFiles = 16381 };
struct state {
  volatile int64_t delay_us, is_hung, is_lying;
  struct {
    volatile int64_t inode, size;
  } synced[kFiles];
};
static struct state* state;

__attribute__((constructor)) static void map_state(void) {
  const int file = open(getenv("CHAOS_DISK"), O_RDWR | O_CLOEXEC);
  state = mmap(NULL, sizeof *state, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  if (state == MAP_FAILED) abort();
  close(file);
}

static int synchronise(long call, int file) {
  struct stat before;
  if (fstat(file, &before) != 0) return -1;
  if (before.st_nlink == 0) return 0; /* with data-disk-eager, each command would wait for this */
  if (state->delay_us > 0) usleep((useconds_t)state->delay_us);
  while (state->is_hung) usleep(20000);
  const int result = (int)syscall(call, file);
  if (result == 0 && S_ISREG(before.st_mode)) {
    state->synced[before.st_ino % kFiles].size = before.st_size;
    state->synced[before.st_ino % kFiles].inode = (int64_t)before.st_ino;
  }
  return result;
}

int fsync(int file) { return synchronise(SYS_fsync, file); }
int fdatasync(int file) { return synchronise(SYS_fdatasync, file); }

/* Without direct I/O, a server reads its values on disk with pread. */
int fcntl(int file, int command, ...) {
  va_list more;
  va_start(more, command);
  const long argument = va_arg(more, long);
  va_end(more);
  if (command == F_SETFL && (argument & O_DIRECT)) return errno = EINVAL, -1;
  return (int)syscall(SYS_fcntl, file, command, argument);
}

ssize_t pread(int file, void* to, size_t size, off_t at) {
  const ssize_t count = syscall(SYS_pread64, file, to, size, at);
  struct stat status;
  if (count <= 0 || fstat(file, &status) != 0 || status.st_nlink != 0) return count;
  if (state->delay_us > 0) usleep((useconds_t)state->delay_us / 100);
  while (state->is_hung) usleep(20000);
  for (ssize_t i = 0; state->is_lying && i < count; ++i) ((char*)to)[i] ^= 1;
  return count;
}

int statfs(const char* path, struct statfs* found) {
  const int result = (int)syscall(SYS_statfs, path, found);
  if (result == 0 && found->f_type == TMPFS_MAGIC) found->f_type = EXT4_SUPER_MAGIC;
  return result;
}
