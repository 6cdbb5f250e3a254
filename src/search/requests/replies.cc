#include "search/requests/replies.h"

#include <fmt/core.h>

#include <algorithm>

#include "search/requests/parse_request.h"
#include "search/schema/changes.h"

namespace banyan::search {
namespace {

bool is_resp3(const resp::ReplyWriter& reply) { return reply.protocol() == resp::Protocol::resp3; }

// Returns the number of pairs. A name that is also a column is left to that column.
std::size_t write_everything(resp::ReplyWriter& reply, const std::vector<Column>& columns,
                             const Value& list) {
  std::size_t pairs = 0;
  const auto next_text = [](Unpacker& in) {
    (void)in.number();  // the kind, which is always text
    return in.text();
  };
  for (Unpacker in(list.text); !in.is_at_end();) {
    const Bytes name = next_text(in), value = next_text(in);
    if (std::ranges::any_of(columns, [name](const Column& column) {
          return !column.is_everything && column.name == name;
        }))
      continue;
    reply.bulk(name);
    reply.bulk(value);
    ++pairs;
  }
  return pairs;
}

void write_cells(resp::ReplyWriter& reply, const std::vector<Column>& columns, const Row& row) {
  const resp::ReplyWriter::Deferred map = reply.begin_map();
  std::size_t pairs = 0;
  for (const Column& column : columns) {
    const Value& value = cell(row, column.slot);
    if (column.is_everything) {
      pairs += write_everything(reply, columns, value);
    } else if (!value.is(Value::Kind::missing)) {
      reply.bulk(column.name);
      value.write(reply);
      ++pairs;
    }
  }
  reply.end_map(map, pairs);
}

// In RESP3, the results are one member of a map.
template <class WriteResults>
void write_result_map(resp::ReplyWriter& reply, std::uint64_t total, const WriteResults& write) {
  reply.map(5);
  reply.simple("attributes");
  reply.array(0);
  reply.simple("format");
  reply.simple("STRING");
  reply.simple("results");
  write();
  reply.simple("total_results");
  reply.integer(static_cast<std::int64_t>(total));
  reply.simple("warning");
  reply.array(0);
}

void write_hit(resp::ReplyWriter& reply, const Request& request, const Row& row) {
  const auto begin_member = [&](Bytes name) {
    if (is_resp3(reply)) reply.simple(name);
  };
  begin_member("id");
  reply.bulk(cell(row, kKeySlot).text);
  if (request.with_scores) {
    begin_member("score");
    if (request.reason_slot) reply.array(2);
    reply.real(cell(row, kScoreSlot).number);
    if (request.reason_slot) cell(row, *request.reason_slot).write(reply);
  }
  if (request.payload_slot) {
    begin_member("payload");
    cell(row, *request.payload_slot).write(reply);
  }
  if (request.with_sort_keys) {
    begin_member("sortkey");
    const Value& key = cell(row, kSortSlot);
    key.is(Value::Kind::number) ? reply.bulk(fmt::format("#{:.17g}", key.number))
    : key.has_content()         ? reply.bulk("$" + key.text)
                                : reply.null();
  }
  if (request.with_content) {
    begin_member("extra_attributes");
    write_cells(reply, request.columns, row);
  }
  begin_member("values");
  if (is_resp3(reply)) reply.array(0);
}

void write_hits(resp::ReplyWriter& reply, const Request& request, Found& found) {
  Row row;
  const std::size_t members = 1U + request.with_scores + request.with_sort_keys +
                              request.with_content + request.payload_slot.has_value();
  if (!is_resp3(reply)) {
    reply.array(1 + found.rows.size() * members);
    reply.integer(static_cast<std::int64_t>(found.total));
    while (found.rows.size() != 0) {
      found.rows.pop(row);
      write_hit(reply, request, row);
    }
    return;
  }
  write_result_map(reply, found.total, [&] {
    reply.array(found.rows.size());
    while (found.rows.size() != 0) {
      found.rows.pop(row);
      reply.map(members + 1);
      write_hit(reply, request, row);
    }
  });
}

void write_profile(resp::ReplyWriter& reply, const Found& found) {
  const tree::Tree of_coordinator =
      tree::map({{"Total Coordinator time", tree::real(found.milliseconds)},
                 {"Result processors profile", tree::list({})}});
  tree::write(reply,
              tree::map({{"Shards", tree::list(found.profiles)}, {"Coordinator", of_coordinator}}));
}

// In RESP2, the profile follows the pairs without a name.
void write_fused_rows(resp::ReplyWriter& reply, const Request& request, Found& found) {
  const bool has_profile = request.profile != Request::Profile::none;
  is_resp3(reply) ? reply.map(4U + has_profile) : reply.array(8U + has_profile);
  reply.simple("total_results");
  reply.integer(static_cast<std::int64_t>(found.total));
  reply.simple("results");
  reply.array(found.rows.size());
  for (Row row; found.rows.size() != 0;) {
    found.rows.pop(row);
    write_cells(reply, request.columns, row);
  }
  reply.simple("warnings");
  reply.array(0);
  reply.simple("execution_time");
  reply.real(found.milliseconds);
  if (has_profile && is_resp3(reply)) reply.simple("Profile");
  if (has_profile) write_profile(reply, found);
}

}  // namespace

void write_answer(resp::ReplyWriter& reply, const Request& request, Found found) {
  if (request.command == Request::Command::hybrid) return write_fused_rows(reply, request, found);
  if (request.command > Request::Command::hybrid)
    return write_listing(reply, request, std::move(found));
  const bool has_profile = request.profile != Request::Profile::none;
  if (has_profile) is_resp3(reply) ? (reply.map(2), reply.simple("Results")) : reply.array(2);
  request.is_search() ? write_hits(reply, request, found)
                      : write_rows(reply, request.columns, found, SIZE_MAX);
  if (has_profile && is_resp3(reply)) reply.simple("Profile");
  if (has_profile) write_profile(reply, found);
}

void write_rows(resp::ReplyWriter& reply, const std::vector<Column>& columns, Found& found,
                std::size_t count) {
  count = std::min(count, found.rows.size());
  Row row;
  if (!is_resp3(reply)) {
    reply.array(1 + count);
    reply.integer(static_cast<std::int64_t>(found.total));
    for (; count > 0; --count) {
      found.rows.pop(row);
      write_cells(reply, columns, row);
    }
    return;
  }
  write_result_map(reply, found.total, [&] {
    reply.array(count);
    for (; count > 0; --count) {
      found.rows.pop(row);
      reply.map(2);
      reply.simple("extra_attributes");
      write_cells(reply, columns, row);
      reply.simple("values");
      reply.array(0);
    }
  });
}

std::unexpected<Error> no_such_index(Bytes command, Bytes name) {
  if (equals_ignoring_case(command, "FT.SEARCH") || equals_ignoring_case(command, "FT.AGGREGATE"))
    return fail_as_redis(fmt::format("{}: no such index", name.substr(0, 256)));
  return is_request(command) ? index_not_found(name) : unknown_index();
}

}  // namespace banyan::search
