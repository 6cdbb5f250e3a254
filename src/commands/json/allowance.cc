#include "commands/json/allowance.h"

namespace banyan::json_commands {

namespace {

constexpr std::size_t kSpareBytesMin = std::size_t{32} << 20;
// An active site may log this much for one command, plus a multiple of its input.
constexpr std::size_t kEditBytesAllowed = std::size_t{8} << 20, kEditBytesPerInputByte = 4;
// The name of a logged command, and the headers of its words.
constexpr std::size_t kEditOverheadBytes = 48;

}  // namespace

Allowance::Allowance(const Call& call) : call_(call) {
  for (const Bytes word : call.words) argument_bytes_ += word.size();
}

void Allowance::count_document(Bytes key, Value root) {
  if (call_.keys.size() == 1)
    document_bytes_ = root.text_size();
  else if (counted_keys_.insert(key).second)
    document_bytes_ += root.text_size();
}

std::size_t Allowance::spare_bytes() const {
  return std::max(kSpareBytesMin, call_.db.context().memory_limit / 4);
}

Result<Matches> Allowance::locate(Selector& selector, Selector::Rest segments) {
  if (call_.session.is_client())
    trails_.set_limit(std::min(bytes_allowed(input_bytes()), argument_bytes_ + spare_bytes()));
  return selector.locate(segments, trails_);
}

Result<> Allowance::claim_text(std::size_t bytes, std::size_t places) {
  if (!call_.session.is_client()) return {};
  text_bytes_ += bytes;
  if (text_bytes_ > call_.db.context().memory_limit)
    return fail(Errc::oom, "the document would need more memory than 'maxmemory' allows");
  if (places > 1) repeated_bytes_ += bytes - bytes / places;
  if (repeated_bytes_ > spare_bytes())
    return fail(Errc::oom,
                "the copies of the value need too much memory; change fewer values at a time");
  return {};
}

Result<> Allowance::claim_edits(const Matches& targets, Edits each) {
  if (call_.db.context().site == nullptr || !call_.session.is_client()) return {};
  const std::size_t bytes_max = kEditBytesAllowed + kEditBytesPerInputByte * input_bytes();
  Location location;
  for (const Match& target : targets) {
    if (!target.value) continue;
    target.trail.write_location(location);
    edit_bytes_ += each.bytes + each.count * (kEditOverheadBytes + location.size());
    if (edit_bytes_ > bytes_max)
      return fail(
          "an active site sends each changed value separately, and this command changes too many; "
          "change fewer values at a time");
  }
  return {};
}

}  // namespace banyan::json_commands
