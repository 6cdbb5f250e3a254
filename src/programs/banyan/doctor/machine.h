// What the machine and the kernel tell of themselves, as far as a server depends on it.
//
// Threads   None.
// Failure   What cannot be read is 0 or empty, and no advice follows from it.
#pragma once

#include <string>
#include <vector>

#include "base/env.h"

namespace banyan::doctor {

bool is_loopback(const std::string& host);

struct Machine {
  std::string huge_pages{};                  // "always", "madvise" or "never"
  std::int64_t overcommit = 0;               // vm.overcommit_memory
  std::int64_t connections_waiting_max = 0;  // net.core.somaxconn
  std::uint64_t memory_bytes = 0;            // that a process may use
  std::uint64_t memory_free_bytes = 0;
  std::vector<std::string> addresses{};           // of its network interfaces
  bool is_own(const std::string& address) const;  // also a loopback address
};

struct Process {
  std::uint64_t files_max = 0;  // that it may open
  std::uint64_t swapped_bytes = 0;
};

Machine look_at_machine(Files& files);
Process look_at_process(Files& files, std::int64_t id);

// How long a small write to this directory needs until it is on the disk: the median of some. It
// writes a file there, and removes it.
Result<Duration> measure_sync(Files& files, const std::string& directory);

}  // namespace banyan::doctor
