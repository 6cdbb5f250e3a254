#include "commands/strings/comparison.h"

#include <fmt/core.h>
#include <xxhash.h>

namespace banyan::strings {

std::string digest_of(Bytes text) {
  return fmt::format("{:016x}", XXH3_64bits(text.data(), text.size()));
}

std::optional<Comparison> Comparison::of(Bytes word, Bytes operand) {
  if (equals_ignoring_case(word, "IFEQ")) return Comparison{true, false, operand};
  if (equals_ignoring_case(word, "IFNE")) return Comparison{false, false, operand};
  if (equals_ignoring_case(word, "IFDEQ")) return Comparison{true, true, operand};
  if (equals_ignoring_case(word, "IFDNE")) return Comparison{false, true, operand};
  return std::nullopt;
}

Result<bool> Comparison::holds(const store::Entry* entry) const {
  if (entry == nullptr) return !wants_equal;
  if (!entry->is_string()) return fail(Errc::wrong_type);
  IntegerText room;
  const Bytes text = entry->text(room);
  if (!is_digest) return (text == operand) == wants_equal;
  if (operand.size() != 16) return fail("must be exactly 16 hexadecimal characters");
  return equals_ignoring_case(digest_of(text), operand) == wants_equal;
}

}  // namespace banyan::strings
