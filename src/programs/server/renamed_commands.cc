#include "programs/server/renamed_commands.h"

#include <fmt/core.h>

namespace banyan::server {

Result<> rename_commands(std::span<const config::RenamedCommand> renamed,
                         commands::Registry& registry) {
  for (const config::RenamedCommand& command : renamed) {
    if (registry.find(command.from) == nullptr)
      return fail(fmt::format("{}: rename-command names the unknown command '{}'", command.place,
                              command.from));
    if (!registry.rename(command.from, command.to))
      return fail(
          fmt::format("{}: rename-command cannot use the name '{}', which another command has",
                      command.place, command.to));
  }
  return {};
}

}  // namespace banyan::server
