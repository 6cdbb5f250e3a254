#include "changes/line_subjects.h"

#include <fmt/core.h>

#include "base/crc.h"

namespace banyan::changes {
namespace {

constexpr Bytes kSubjectPrefix = "banyan-line:";

}  // namespace

std::string LineSubjects::of_key(std::int64_t database, Bytes key) const {
  if (database == plain_database && !key.starts_with(kSubjectPrefix)) return std::string(key);
  return fmt::format("{}db{}:{}", kSubjectPrefix, database, key);
}

std::string LineSubjects::of_other(Bytes kind, Bytes content) {
  if (content.empty()) return fmt::format("{}{}", kSubjectPrefix, kind);
  return fmt::format("{}{}:{:016x}", kSubjectPrefix, kind, crc64(0, content));
}

}  // namespace banyan::changes
