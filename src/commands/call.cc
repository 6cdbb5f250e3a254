#include "commands/call.h"

namespace banyan::commands {

Result<> Call::wait_for_keys(UnixMs deadline, TimeoutReply otherwise, const WaitOptions& options) {
  Context& context = db.context();
  if (context.may_wait) {
    context.wait = WaitRequest{deadline, options};
    context.aftermath = true;
  } else if (otherwise == TimeoutReply::null) {
    reply.null();
  } else {
    reply.null_array();
  }
  return {};
}

Result<> Call::run_in_slices(std::shared_ptr<LongCommand> command) {
  if (node != nullptr) return node->run_in_slices(*this, std::move(command));
  while (!command->step(now())) continue;
  return command->write(reply);
}

}  // namespace banyan::commands
