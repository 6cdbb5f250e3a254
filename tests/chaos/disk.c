/* Preloaded into servers by disk.py. It makes fsync slow or hang, and notes how much of each file
   has been synchronised, so that a loss of power can take the rest. It also hides that the files
   are in memory, because a server would not move data in transit there. */
#define _GNU_SOURCE
#include <fcntl.h>
#include <linux/magic.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { kFiles = 16381 };
struct state {
  volatile int64_t delay_us, is_hung;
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

int statfs(const char* path, struct statfs* found) {
  const int result = (int)syscall(SYS_statfs, path, found);
  if (result == 0 && found->f_type == TMPFS_MAGIC) found->f_type = EXT4_SUPER_MAGIC;
  return result;
}
