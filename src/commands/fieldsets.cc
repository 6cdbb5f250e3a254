#include "commands/fieldsets.h"

#include <algorithm>
#include <numeric>

namespace banyan::commands {
namespace {

std::size_t fieldset_bytes(Bytes name, const Fieldset& fieldset) {
  std::size_t bytes = sizeof(Fieldsets::ByName::value_type) + name.size();
  for (const std::string& field : fieldset.fields)
    bytes += sizeof(std::string) + sizeof(std::size_t) + field.size();
  return bytes;
}

}  // namespace

Result<> Fieldsets::prepare(Bytes name, std::span<const Bytes> fields) {
  std::vector<std::size_t> order(fields.size());
  std::iota(order.begin(), order.end(), std::size_t{0});
  const auto rank = [&](std::size_t i) { return std::pair(fields[i].size(), fields[i]); };
  std::ranges::sort(order, {}, rank);
  if (std::ranges::adjacent_find(order, {}, rank) != order.end())
    return fail("duplicate field name in fieldset");
  Fieldset fieldset{.fields = {fields.begin(), fields.end()}, .order = std::move(order)};
  discard(name);
  memory_bytes_ += fieldset_bytes(name, fieldset);
  all_.emplace(name, std::move(fieldset));
  return {};
}

bool Fieldsets::discard(Bytes name) {
  const auto found = all_.find(name);
  if (found == all_.end()) return false;
  memory_bytes_ -= fieldset_bytes(name, found->second);
  all_.erase(found);
  return true;
}

const Fieldset* Fieldsets::find(Bytes name) const {
  const auto found = all_.find(name);
  return found == all_.end() ? nullptr : &found->second;
}

}  // namespace banyan::commands
