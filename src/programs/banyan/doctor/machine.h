// The properties of the machine and the kernel that a server depends on.
//
// Threads   It does not use threads.
// Failure   A value that cannot be read is 0 or empty, and leads to no advice.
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
  std::uint64_t memory_bytes = 0;            // the memory that a process may use
  std::uint64_t memory_free_bytes = 0;
  std::vector<std::string> addresses{};           // of its network interfaces
  bool is_own(const std::string& address) const;  // also true for a loopback address
};

struct Process {
  std::uint64_t files_max = 0;  // how many files it may open
  std::uint64_t swapped_bytes = 0;
};

Machine inspect_machine(Files& files);
Process inspect_process(Files& files, std::int64_t id);

// Returns the median time that it takes to write and sync a few bytes in this directory. It creates
// a file there, and removes it afterwards.
Result<Duration> measure_sync(Files& files, const std::string& directory);

}  // namespace banyan::doctor
