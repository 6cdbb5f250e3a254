#include "programs/banyan/doctor/machine.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <netinet/in.h>

#include <algorithm>
#include <array>

#include "base/number.h"
#include "os/allowance.h"
#include "os/process.h"

namespace banyan::doctor {

namespace {

constexpr int kSyncs = 21;

std::string text_of(Files& files, const std::string& path) {
  return std::string(trim(read_whole_file(files, path).value_or("")));
}

std::int64_t number_in(Files& files, const std::string& path) {
  return parse_int(text_of(files, path)).value_or(0);
}

// Returns the first number after `name` in a table from /proc.
std::uint64_t number_after(Bytes text, Bytes name) {
  const std::size_t at = text.find(name);
  if (at == Bytes::npos) return 0;
  text.remove_prefix(at + name.size());
  text.remove_prefix(std::min(text.find_first_not_of(" \t"), text.size()));
  return parse_unsigned(text.substr(0, text.find_first_not_of("0123456789"))).value_or(0);
}

std::vector<std::string> own_addresses() {
  std::vector<std::string> found;
  ifaddrs* first = nullptr;
  if (::getifaddrs(&first) != 0) return found;
  for (const ifaddrs* each = first; each != nullptr; each = each->ifa_next) {
    if (each->ifa_addr == nullptr) continue;
    std::array<char, INET6_ADDRSTRLEN> text{};
    const int family = each->ifa_addr->sa_family;
    const void* address = nullptr;
    if (family == AF_INET) {
      address = &reinterpret_cast<const sockaddr_in*>(each->ifa_addr)->sin_addr;
    } else if (family == AF_INET6) {
      address = &reinterpret_cast<const sockaddr_in6*>(each->ifa_addr)->sin6_addr;
    }
    if (address != nullptr && ::inet_ntop(family, address, text.data(), text.size()) != nullptr)
      found.emplace_back(text.data());
  }
  ::freeifaddrs(first);
  return found;
}

}  // namespace

bool is_loopback(const std::string& host) {
  return host == "localhost" || Address{.host = host, .port = 0, .path = {}}.is_loopback();
}

bool Machine::is_own(const std::string& address) const {
  return is_loopback(address) || std::ranges::find(addresses, address) != addresses.end();
}

Machine inspect_machine(Files& files) {
  const std::string pages = text_of(files, "/sys/kernel/mm/transparent_hugepage/enabled");
  const std::size_t chosen = pages.find('[');  // "always [madvise] never"
  return {
      .huge_pages =
          chosen == std::string::npos ? "" : pages.substr(chosen + 1, pages.find(']') - chosen - 1),
      .overcommit = number_in(files, "/proc/sys/vm/overcommit_memory"),
      .connections_waiting_max = number_in(files, "/proc/sys/net/core/somaxconn"),
      .memory_bytes = os::allowed_memory_bytes(),
      .memory_free_bytes = number_after(text_of(files, "/proc/meminfo"), "MemAvailable:") * 1024,
      .addresses = own_addresses()};
}

Process inspect_process(Files& files, std::int64_t id) {
  const std::string folder = "/proc/" + std::to_string(id);
  return {.files_max = number_after(text_of(files, folder + "/limits"), "Max open files"),
          .swapped_bytes = number_after(text_of(files, folder + "/status"), "VmSwap:") * 1024};
}

Result<Duration> measure_sync(Files& files, const std::string& directory) {
  const std::string path = directory + "/sync-test-" + std::to_string(os::unix_us_now());
  std::array<Duration, kSyncs> times{};
  const auto write = [&]() -> Result<> {
    TRY(const std::unique_ptr<File> file, files.create(path));
    for (Duration& time : times) {
      const Instant begin = os::monotonic_now();
      TRY_DO(file->write_all("a small write\n"));
      TRY_DO(file->sync());
      time = os::monotonic_now() - begin;
    }
    return {};
  };
  const Result<> written = write();
  (void)files.remove(path);
  if (!written) return std::unexpected(written.error());
  std::ranges::nth_element(times, times.begin() + kSyncs / 2);
  return times[kSyncs / 2];
}

}  // namespace banyan::doctor
