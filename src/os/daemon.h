// What makes a program a service of the system: running in the background, telling its supervisor
// how it is, as many descriptors as it needs, and the system's log.
//
// Threads   detach(): before the process has any other. Supervisor and SystemLog: any thread.
// Failure   As each says.
#pragma once

#include <cstdint>
#include <string>

#include "base/bytes.h"
#include "base/result.h"

namespace banyan::os {

// Goes on in a child process without a terminal; the caller's process ends with exit code 0.
Result<> detach();

// systemd, or what speaks its protocol: datagrams to the socket that $NOTIFY_SOCKET names.
bool has_notify_socket();
enum class Notified : std::uint8_t { yes, try_again, no };  // try_again: its socket is full
Notified notify_supervisor(Bytes state);                    // "READY=1"
// upstart waits until the process that it started stops itself.
bool has_upstart_job();
void stop_for_upstart();

struct DescriptorLimit {
  std::uint64_t before = 0, now = 0;
  std::string error;  // why it is less than was wanted
};
// Raises the number of descriptors that the process may have to `wanted`, or as far as it may.
DescriptorLimit raise_descriptor_limit(std::uint64_t wanted);
// Has the kernel make room for so many descriptors now. It would otherwise double its table as they
// come, and in a process with threads each doubling stops the calling thread for 10 to 150 ms. Call
// it before there are threads.
void reserve_descriptors(std::uint64_t count);

class SystemLog {
 public:
  enum class Priority : std::uint8_t { warning, notice, info, debug };
  SystemLog(std::string identity, int local_facility);  // 0..7; below: `user`
  ~SystemLog();
  SystemLog(const SystemLog&) = delete;
  SystemLog& operator=(const SystemLog&) = delete;
  void write(Priority priority, Bytes text);

 private:
  const std::string identity_;  // syslog() keeps the pointer
};

}  // namespace banyan::os
