#include "users/catalog/catalog.h"

#include <array>

#include "commands/option_keys.h"

namespace banyan::commands::for_rights {

#include "users/catalog/command_table.inc"

}  // namespace banyan::commands::for_rights

namespace banyan::users {

std::span<const commands::Family> catalog() {
  static constexpr std::array<commands::Family, 1> kFamilies = {commands::for_rights::kCommands};
  return kFamilies;
}

}  // namespace banyan::users
