#include "search/requests/cursors.h"

#include <fmt/core.h>

#include "search/requests/replies.h"

namespace banyan::search {

Result<> Cursors::answer(resp::ReplyWriter& reply, const Request& request, Found found,
                         Account account, Bytes user, Instant now) {
  if (request.cursor_count == 0) {
    request.is_aggregation ? write_rows(reply, request.columns, found, SIZE_MAX)
                           : write_hits(reply, request, std::move(found));
    return {};
  }
  close_idle(now);
  const std::lock_guard lock(mutex_);
  if (open_.size() >= kCursorsMax)
    return fail(fmt::format("{} cursors are open, which is the limit", kCursorsMax));
  account.bytes_max -= account.bytes_max / 8;  // abandoned cursors must leave room for queries
  Holding holding(std::move(account));
  if (found.rows.size() > request.cursor_count) TRY_DO(holding.resize(found.rows.memory_bytes()));
  Cursor cursor{std::move(holding),
                std::string(user),
                request.columns,
                std::move(found),
                request.cursor_count,
                request.cursor_idle_max,
                now};
  write_portion(reply, open_.emplace(++last_id_, std::move(cursor)).first);
  return {};
}

std::size_t Cursors::count() const {
  const std::lock_guard lock(mutex_);
  return open_.size();
}

Result<> Cursors::run(resp::ReplyWriter& reply, std::span<const Bytes> words, Bytes user,
                      Instant now) {
  Arguments arguments(words.subspan(1));
  const std::optional<Bytes> verb = arguments.take_any({"READ", "DEL"});
  if (!verb) return arguments.unknown();
  TRY_DO(arguments.text());  // the index, by which clients and proxies choose the server
  TRY(const std::int64_t id, arguments.integer(0, INT64_MAX));
  TRY(const std::int64_t count,
      *verb == "READ" && arguments.take("COUNT") ? arguments.integer(1, INT32_MAX) : 0);
  if (!arguments.is_at_end()) return arguments.unknown();
  close_idle(now);
  const std::lock_guard lock(mutex_);
  const auto cursor = open_.find(static_cast<std::uint64_t>(id));
  if (cursor == open_.end() || cursor->second.user != user)
    return fail_as_redis(*verb == "DEL" ? "Cursor does not exist"
                                        : fmt::format("Cursor not found, id: {}", id));
  if (*verb == "DEL") {
    open_.erase(cursor);
    reply.ok();
    return {};
  }
  if (count != 0) cursor->second.count = static_cast<std::size_t>(count);
  cursor->second.used = now;
  write_portion(reply, cursor);
  return {};
}

void Cursors::write_portion(resp::ReplyWriter& reply, Open::iterator cursor) {
  Cursor& its = cursor->second;
  reply.array(2);
  write_rows(reply, its.columns, its.found, its.count);
  const bool has_ended = its.found.rows.size() == 0;
  reply.integer(has_ended ? 0 : static_cast<std::int64_t>(cursor->first));
  (void)its.holding.resize(its.found.rows.memory_bytes());  // it can only shrink
  if (has_ended) open_.erase(cursor);
}

void Cursors::close_idle(Instant now) {
  const std::lock_guard lock(mutex_);
  std::erase_if(open_,
                [now](const auto& each) { return now - each.second.used > each.second.idle_max; });
}

}  // namespace banyan::search
