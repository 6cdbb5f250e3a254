#include "search/requests/cursors.h"

#include <fmt/core.h>

#include "search/requests/replies.h"

namespace banyan::search {
namespace {

// FT.HYBRID opens a cursor for each of its searches. It has the merged rows that this search has
// found.
std::array<Found, 2> divide_by_search(Found found) {
  std::array<Found, 2> halves;
  for (Row row; found.rows.size() != 0;) {
    found.rows.pop(row);
    if (cell(row, kTextScoreSlot).has_content()) halves[0].rows.push(row), ++halves[0].total;
    if (cell(row, kVectorScoreSlot).has_content()) halves[1].rows.push(row), ++halves[1].total;
  }
  return halves;
}

}  // namespace

Result<> Cursors::answer(resp::ReplyWriter& reply, const Request& request, Found found,
                         Account account, Bytes user, Instant now) {
  if (request.cursor_count == 0) return write_answer(reply, request, std::move(found)), Result<>();
  close_idle(now);
  const std::lock_guard lock(mutex_);
  account.bytes_max -= account.bytes_max / 8;  // abandoned cursors must leave room for queries
  const auto open = [&](Found rows, std::size_t returned_at_once) -> Result<Open::iterator> {
    if (open_.size() >= kCursorsMax)
      return fail(fmt::format("{} cursors are open, which is the limit", kCursorsMax));
    Holding holding(account);
    if (rows.rows.size() > returned_at_once) TRY_DO(holding.resize(rows.rows.memory_bytes()));
    return open_
        .emplace(++last_id_,
                 Cursor{std::move(holding), std::string(user), request.columns, std::move(rows),
                        request.cursor_count, request.cursor_idle_max, now})
        .first;
  };
  if (request.command != Request::Command::hybrid) {
    TRY(const auto cursor, open(std::move(found), request.cursor_count));
    return write_portion(reply, cursor), Result<>();
  }
  std::array<Found, 2> halves = divide_by_search(std::move(found));
  TRY(const auto of_text, open(std::move(halves[0]), 0));
  const auto of_vector = open(std::move(halves[1]), 0);
  if (!of_vector) return open_.erase(of_text), std::unexpected(of_vector.error());
  tree::write(reply, tree::map({{"SEARCH", tree::integer(of_text->first)},
                                {"VSIM", tree::integer((*of_vector)->first)},
                                {"warnings", tree::list({})}}));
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
  const bool has_ended = its.found.rows.size() < its.count;  // as in Redis, not with a full portion
  if (its.found.rows.size() == 0) its.found.total = 0;
  write_rows(reply, its.columns, its.found, its.count);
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
