#include "os/allowance.h"

#include <fcntl.h>
#include <sched.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>
#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <iterator>
#include <limits>
#include <optional>
#include <sstream>
#include <thread>
#include <vector>

#include "os/descriptor.h"

namespace banyan::os {
namespace {

constexpr const char* kGroupRoot = "/sys/fs/cgroup";

// Empty if the file is missing. Any other failure also clears `is_complete`.
std::string read_text(const std::string& path, bool& is_complete) {
  const Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file.is_open()) {
    if (errno != ENOENT && errno != ENOTDIR && errno != EACCES) is_complete = false;
    return {};
  }
  std::string text;
  std::array<char, 4096> piece;
  ssize_t count = 0;
  while ((count = ::read(file.get(), piece.data(), piece.size())) > 0)
    text.append(piece.data(), static_cast<std::size_t>(count));
  if (count < 0 || text.empty()) is_complete = false;
  return text;
}

// Numbers up to the first word that is none ("max").
std::vector<double> numbers_in(const std::string& words) {
  std::istringstream text(words);
  return {std::istream_iterator<double>(text), {}};
}

template <class Number>
void lower_to(Number& limit, double value) {
  const double highest = static_cast<double>(std::numeric_limits<Number>::max());
  if (value < 1 || value >= highest) return;
  const auto found = static_cast<Number>(value);
  if (limit == 0 || found < limit) limit = found;
}

void add_quota(GroupLimits& limits, double quota, double period) {
  if (quota > 0 && period > 0) lower_to(limits.cores, (quota + period - 1) / period);
}

// Of one control group. Only the files of its version and controller are there.
void add_limits(GroupLimits& limits, const std::string& folder) {
  const auto read_numbers = [&limits](const std::string& path) {
    return numbers_in(read_text(path, limits.is_complete));
  };
  const std::vector<double> cores = read_numbers(folder + "/cpu.max");
  if (cores.size() == 2) add_quota(limits, cores[0], cores[1]);
  const std::vector<double> quota = read_numbers(folder + "/cpu.cfs_quota_us");
  const std::vector<double> period = read_numbers(folder + "/cpu.cfs_period_us");
  if (!quota.empty() && !period.empty()) add_quota(limits, quota[0], period[0]);
  for (const char* const name : {"/memory.max", "/memory.high", "/memory.limit_in_bytes"})
    if (const std::vector<double> bytes = read_numbers(folder + name); !bytes.empty())
      lower_to(limits.memory_bytes, bytes[0]);
}

// Version 1 states here the lowest limit of all outer groups, which a container cannot see.
// Returns false if the group is not there.
bool add_inherited_limit(GroupLimits& limits, const std::string& folder) {
  constexpr std::string_view kField = "hierarchical_memory_limit ";
  const std::string text = read_text(folder + "/memory.stat", limits.is_complete);
  if (const std::size_t at = text.find(kField); at != std::string::npos)
    if (const std::vector<double> bytes = numbers_in(text.substr(at + kField.size()));
        !bytes.empty())
      lower_to(limits.memory_bytes, bytes[0]);
  return !text.empty();
}

// A process in a set of 16 cores whose mask allows 2 has 2. The mask may be larger than cpu_set_t.
unsigned cores_of_affinity() {
  constexpr std::size_t kCoresMax = 1 << 16;
  std::vector<unsigned long> mask(kCoresMax / (8 * sizeof(unsigned long)));
  const std::size_t bytes = mask.size() * sizeof(unsigned long);
  auto* const set = reinterpret_cast<cpu_set_t*>(mask.data());
  if (::sched_getaffinity(0, bytes, set) != 0) return std::thread::hardware_concurrency();
  return static_cast<unsigned>(CPU_COUNT_S(bytes, set));
}

GroupLimits read_own_limits() {
  bool is_complete = true;
  const std::string groups = read_text("/proc/self/cgroup", is_complete);
  GroupLimits limits = read_group_limits(groups, kGroupRoot);
  limits.is_complete = limits.is_complete && is_complete && !groups.empty();
  return limits;
}

// Identifies the file system that shows the control groups.
std::pair<dev_t, unsigned long> group_mount() {
  struct stat root{};
  struct statvfs system{};
  if (::stat(kGroupRoot, &root) != 0 || ::statvfs(kGroupRoot, &system) != 0) return {};
  return {root.st_dev, system.f_fsid};
}

// Read when the program starts: the report of a process without memory asks for them.
const GroupLimits kOwnGroupLimits = read_own_limits();
const std::pair<dev_t, unsigned long> kGroupMount = group_mount();
std::atomic<std::uint64_t> group_memory_bytes = kOwnGroupLimits.memory_bytes;

}  // namespace

// Lines are "0::/path" (v2) or "4:cpu,cpuacct:/path" (v1, each controller mounted by itself). A
// limit of an outer group holds too. In a container the path may be one that only the host sees:
// then the root that is mounted is the container's own group.
GroupLimits read_group_limits(const std::string& groups, const std::string& root) {
  GroupLimits limits;
  std::istringstream lines(groups);
  for (std::string line; std::getline(lines, line);) {
    const std::size_t first = line.find(':');
    const std::size_t second = line.find(':', first + 1);
    if (first == std::string::npos || second == std::string::npos) continue;
    const std::string controllers = line.substr(first + 1, second - first - 1);
    const std::string mount = controllers.empty() ? root : root + '/' + controllers;
    std::string path = line.substr(second + 1);
    if (path == "/") path.clear();
    bool lacks_inherited = controllers.contains("memory");
    if (!lacks_inherited && !controllers.empty() && !controllers.contains("cpu")) continue;
    while (true) {
      add_limits(limits, mount + path);
      if (lacks_inherited) lacks_inherited = !add_inherited_limit(limits, mount + path);
      if (path.empty()) break;
      path.resize(path.rfind('/') == std::string::npos ? 0 : path.rfind('/'));
    }
  }
  return limits;
}

unsigned allowed_cores() {
  const unsigned cores = std::max(1U, cores_of_affinity());
  const unsigned quota = kOwnGroupLimits.cores;
  return quota == 0 ? cores : std::min(cores, quota);
}

std::uint64_t allowed_memory_bytes() {
  const auto machine = static_cast<std::uint64_t>(std::max(0L, ::sysconf(_SC_PHYS_PAGES))) *
                       static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
  const std::uint64_t group = group_memory_bytes;
  return group == 0 ? machine : std::min(machine, group);
}

// A limit does not end because its file is out of sight, as after the groups were unmounted.
void reread_memory_limit() {
  if (group_mount() != kGroupMount) return;
  const GroupLimits limits = read_own_limits();
  if (limits.is_complete && group_mount() == kGroupMount) group_memory_bytes = limits.memory_bytes;
}

}  // namespace banyan::os
