#include "commands/whole_value.h"

#include <string>

#include "data/persist/value_commands.h"

namespace banyan::commands {

void log_as_commands(Call& call, const store::Entry& entry) {
  if (!call.effects().wanted()) return;
  std::string commands;
  persist::append_as_commands(commands, entry);
  call.effects().instead({"DEL", entry.key()});
  call.effects().instead_encoded(commands);
}

}  // namespace banyan::commands
