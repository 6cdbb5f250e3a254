#include "search/requests/replies.h"

#include <fmt/core.h>

#include <algorithm>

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
    reply.real(cell(row, kScoreSlot).number);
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

}  // namespace

void write_hits(resp::ReplyWriter& reply, const Request& request, Found found) {
  Row row;
  const std::size_t members =
      1U + request.with_scores + request.with_sort_keys + request.with_content;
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

void write_names(resp::ReplyWriter& reply, const Catalog& catalog) {
  const resp::ReplyWriter::Deferred names = reply.begin_set();
  std::size_t count = 0;
  for (const auto& [name, entry] : catalog.entries()) {
    if (entry.definition == nullptr) continue;
    reply.bulk(name);
    ++count;
  }
  reply.end_set(names, count);
}

Result<> write_aliases(resp::ReplyWriter& reply, const Catalog& catalog, Bytes index) {
  const Catalog::Entry* const found = catalog.find(index);
  if (found == nullptr || found->definition == nullptr) return no_such_index("", index);
  const auto is_alias = [index](const Catalog::Named& each) { return each.second.target == index; };
  reply.set(static_cast<std::size_t>(std::ranges::count_if(catalog.entries(), is_alias)));
  for (const Catalog::Named& each : catalog.entries())
    if (is_alias(each)) reply.bulk(each.first);
  return {};
}

std::unexpected<Error> no_such_index(Bytes command, Bytes name) {
  if (!equals_ignoring_case(command, "FT.SEARCH") && !equals_ignoring_case(command, "FT.AGGREGATE"))
    return unknown_index();
  return fail_as_redis(fmt::format("{}: no such index", name.substr(0, 256)));
}

}  // namespace banyan::search
