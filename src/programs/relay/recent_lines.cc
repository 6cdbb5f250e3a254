#include "programs/relay/recent_lines.h"

#include <algorithm>

#include "base/check.h"

namespace banyan::relay {

void RecentLines::add(Bytes lines, Instant now) {
  if (lines.empty()) return;
  DCHECK(lines.back() == '\n');
  // No key or value can look like this, because the quotes in strings are escaped.
  constexpr Bytes kEnd = R"({"snapshot":"end")";
  for (std::size_t at = lines.find(kEnd); at != Bytes::npos; at = lines.find(kEnd, at + 1))
    snapshot_end_ = end() + lines.find('\n', at) + 1;
  buffer_ += lines;
  pieces_.push_back({end(), now});
}

void RecentLines::trim(Instant now) {
  if (snapshot_end_ < end()) begin_ = std::max(begin_, snapshot_end_);
  while (!pieces_.empty() && (now - pieces_.front().added > kAgeMax || text().size() > kBytesMax)) {
    begin_ = std::max(begin_, pieces_.front().end);
    pieces_.pop_front();
  }
  // The buffer is compacted when more than half of it is unused. Each byte is thus moved about
  // once, and the memory that a large value needed is freed.
  if (begin_ - buffer_begin_ <= text().size()) return;
  std::string(text()).swap(buffer_);
  buffer_begin_ = begin_;
}

}  // namespace banyan::relay
