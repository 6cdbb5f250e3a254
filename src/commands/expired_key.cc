// What a Database does with an expired key that it meets.
#include "commands/call.h"
#include "resp/by_server.h"

namespace banyan::commands {

// Removes or hides an expired key. True when the key is not to be seen.
bool Database::drop_expired(store::Table& table, const Key& key, const store::Table::Slot& slot) {
  if (!context_.removes_expired()) return context_.expiry == ExpiryMode::hide;
  ++context_.counters.expired;
  if (home_ != number_) context_.effects.before({"SELECT", std::to_string(number_)});
  if (context_.site != nullptr) context_.site->before_expiry(context_, number_, *slot.entry(), {});
  context_.effects.before({resp::by_server(context_.expiry_deletion), key.text});
  if (home_ != number_) context_.effects.before({"SELECT", std::to_string(home_)});
  dispose(table.remove(slot));
  notify(key, EventKind::expired, "expired");
  return true;
}

}  // namespace banyan::commands
