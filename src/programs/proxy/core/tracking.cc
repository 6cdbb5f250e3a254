#include "programs/proxy/core/tracking.h"

#include <fmt/core.h>

#include "programs/proxy/core/reply_text.h"

namespace banyan::proxy {

void Tracking::on_changed(const resp::Value& invalidation) {
  const resp::Value& keys = invalidation.items[1];
  if (keys.is_null()) return on_forgotten();
  std::string push = fmt::format(">2\r\n$10\r\ninvalidate\r\n*{}\r\n", keys.items.size());
  for (const resp::Value& key : keys.items) append_bulk(push, key.text);
  push_invalidation(push);
}

void Tracking::on_forgotten() { push_invalidation(">2\r\n$10\r\ninvalidate\r\n_\r\n"); }

void Tracking::push_invalidation(Bytes push) {
  if (!replies_.accepts_pushes()) return;
  replies_.push(push);
  // Some of the replies that wait for earlier ones may be older than the change.
  if (!replies_.is_empty() && !replies_.is_blocked()) replies_.push_after_pending(push);
}

}  // namespace banyan::proxy
