#include "sim/worlds/replication/quorum_registers.h"

#include <fmt/core.h>

#include <algorithm>

namespace banyan::sim {

int QuorumRegisters::begin_write(int key, Instant now) {
  keys_[key].writes[++last_value_] = {.present = now};
  return last_value_;
}

void QuorumRegisters::hold(int key, int value, Instant now) {
  Write& write = keys_[key].writes.at(value);
  write.holds_since = std::min(write.holds_since, now);
  ++acknowledged_;
}

void QuorumRegisters::on_refused(int key, int value) {
  Write& write = keys_[key].writes.at(value);
  write.is_refused = true;
  if (write.holds_since != Instant::max())
    failure_ = fmt::format("key {} had the value {}, and its write was refused", key, value);
}

void QuorumRegisters::on_read(int key, int value, Instant began, Instant now, bool may_be_old) {
  ++reads_;
  std::map<int, Write>& writes = keys_[key].writes;
  const auto found = writes.find(value);
  if (found == writes.end() || found->second.is_refused) {
    failure_ = fmt::format("key {} has the value {}, whose write was refused", key, value);
    return;
  }
  Write& shown = found->second;
  if (!may_be_old) shown.present = std::max(shown.present, began);
  for (const auto& [other, write] : writes) {
    if (other == value || may_be_old || write.holds_since >= began ||
        write.present <= shown.holds_since)
      continue;
    failure_ = fmt::format("key {} has the value {}, but {} was written later and confirmed", key,
                           value, other);
    return;
  }
  if (value != 0) hold(key, value, now);
}

}  // namespace banyan::sim
