#include "programs/proxy/core/tracking.h"

#include <fmt/core.h>

#include "programs/proxy/core/reply_text.h"
#include "topology/slot_map.h"

namespace banyan::proxy {

void Tracking::on_changed(const resp::Value& invalidation) {
  const resp::Value& keys = invalidation.items[1];
  if (keys.is_null()) return on_forgotten();
  // The servers do not know the proxy's own users, so the proxy must itself hide the names of keys
  // that the user may not read.
  const users::User* const user = login_.guard() != nullptr ? login_.guard()->user() : nullptr;
  const bool is_sharded = login_.router().deployment().slots != 0;
  std::string names;
  std::size_t count = 0;
  for (const resp::Value& key : keys.items) {
    if (user != nullptr && !user->rights().may_read(key.text)) continue;
    if (is_sharded && topology::is_control_key(key.text)) continue;
    append_bulk(names, key.text);
    ++count;
  }
  if (count != 0)
    push_invalidation(fmt::format(">2\r\n$10\r\ninvalidate\r\n*{}\r\n{}", count, names));
}

void Tracking::on_forgotten() { push_invalidation(">2\r\n$10\r\ninvalidate\r\n_\r\n"); }

void Tracking::push_invalidation(Bytes push) {
  if (!replies_.accepts_pushes()) return;
  replies_.push(push);
  // Some of the replies that wait for earlier ones may be older than the change.
  if (!replies_.is_empty() && !replies_.is_blocked()) replies_.push_after_pending(push);
}

}  // namespace banyan::proxy
