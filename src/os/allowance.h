// What a process may use of its machine: its cores and memory, less where a container (cgroup v1 or
// v2), taskset or a service unit allow it less.
//
// Threads   Any.
// Failure   What cannot be read at the start sets no limit. Later, it leaves the limit as it was.
#pragma once

#include <cstdint>
#include <string>

namespace banyan::os {

// At least 1. A quota of 2.5 cores counts as 3.
unsigned allowed_cores();
// 0 when the machine does not tell.
std::uint64_t allowed_memory_bytes();
// Makes allowed_memory_bytes() follow a limit that has changed. The call reads several files.
void reread_memory_limit();

// The limits of the process's control groups; 0 = none.
struct GroupLimits {
  unsigned cores = 0;
  std::uint64_t memory_bytes = 0;  // from which the kernel stalls or kills the process
  bool is_complete = true;         // each file that exists could be read
};
// `groups` is the text of /proc/self/cgroup, `root` stands for /sys/fs/cgroup.
GroupLimits read_group_limits(const std::string& groups, const std::string& root);

}  // namespace banyan::os
