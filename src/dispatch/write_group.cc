#include "dispatch/write_group.h"

namespace banyan::dispatch {

bool WriteGroup::join(commands::Session& session, const Request& request,
                      std::span<const store::Key> keys, bool is_followed) {
  using commands::Flag;
  const Flag flags = request.found.spec->flags;
  const bool fits = request.found.only_key != 0 && has(flags, Flag::write | Flag::readonly) &&
                    !has(flags, Flag::follows_links);
  if (fits && is_open() && commands_ < kCommandsMax &&
      holds_.try_add(store::partition_of(keys.front().table))) {
    ++commands_;
    return true;
  }
  end(session);
  if (!fits || !is_followed || !has(flags, Flag::write) || !shared_.log.active()) return false;
  (void)holds_.lock(request);
  commands_ = 1;
  return true;
}

bool WriteGroup::keep(commands::Session& session, Bytes raw) {
  CHECK(is_open());
  const commands::Effects& effects = runner_.context().effects;
  Bytes write;
  if (effects.verbatim() && effects.count() == 0) {
    if (raw.starts_with('*') && !shared_.registry.has_renames()) write = raw;
  } else if (!effects.verbatim() && effects.count() == 1 && begins_with_write(effects.encoded())) {
    write = effects.encoded();
  }
  if (write.empty() || write.size() > kCommandBytesMax || !effects.wanted()) {
    append(session);
    return false;
  }
  writes_ += write;
  runner_.stats().dirty += effects.dirty();
  return true;
}

Hold WriteGroup::close(commands::Session& session) {
  CHECK(is_open());
  append(session);
  commands_ = 0;
  return Hold::locks;
}

void WriteGroup::append(commands::Session& session) {
  if (writes_.empty()) return;
  const log::EntryInfo info{.database = static_cast<std::uint16_t>(session.database),
                            .time = runner_.context().now};
  runner_.stats().last_write = session.last_write_offset =
      shared_.log.append(info, writes_, runner_.worker()).bytes();
  writes_.clear();
}

}  // namespace banyan::dispatch
