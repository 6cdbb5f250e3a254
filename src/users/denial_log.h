// DenialLog: the recent denials of access, as ACL LOG shows them. Similar denials that are at most
// a minute apart are merged into one entry with a count.
//
// Threads   None; a value.
#pragma once

#include <array>
#include <deque>
#include <string>

#include "base/time.h"

namespace banyan::users {

enum class DenialReason : std::uint8_t { authentication, command, key, channel, database };
inline constexpr std::size_t kDenialReasons = 5;
// What was running when a command was refused.
enum class DenialContext : std::uint8_t { top_level, transaction, script };

struct DenialEntry {
  DenialReason reason;
  DenialContext context;
  std::string object;  // the command, key or channel
  std::string user;
  std::string client;  // the most recent client, as CLIENT LIST shows it
  std::uint64_t count = 1;
  std::uint64_t id = 0;
  UnixMs created = 0, updated = 0;
};

class DenialLog {
 public:
  void add(DenialEntry entry, UnixMs now);
  void clear() { entries_.clear(); }
  void set_length_max(std::uint64_t length) { length_max_ = length; }  // applies at the next add()

  const std::deque<DenialEntry>& entries() const { return entries_; }  // the newest first
  // Returns the total number of denials for this reason since the server started.
  std::uint64_t count(DenialReason reason) const {
    return counts_[static_cast<std::size_t>(reason)];
  }

 private:
  std::deque<DenialEntry> entries_;
  std::uint64_t length_max_ = 128, next_id_ = 0;
  std::array<std::uint64_t, kDenialReasons> counts_ = {};
};

}  // namespace banyan::users
