#include "commands/effects.h"

#include "resp/request_writer.h"

namespace banyan::commands {

void Effects::add(std::span<const Bytes> words) {
  if (!wanted_) return;
  resp::append_command(encoded_, words);
  ++count_;
}

void Effects::instead_encoded(Bytes commands) {
  verbatim_ = false;
  if (!wanted_) return;
  encoded_ += commands;
  count_ += static_cast<unsigned>(resp::count_commands(commands));
}

}  // namespace banyan::commands
