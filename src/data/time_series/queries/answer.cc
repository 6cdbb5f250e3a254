#include "data/time_series/queries/answer.h"

#include <algorithm>
#include <cmath>
#include <tuple>

namespace banyan::time_series {
namespace {

constexpr std::int64_t kWorkOfItem = 500, kWorkOfMerging = 60;

constexpr auto kComesLater = [](const auto* a, const auto* b) {
  return std::tie(a->group, a->name) > std::tie(b->group, b->name);
};

auto order_of_rests(bool is_reverse) {
  return [is_reverse](const auto& a, const auto& b) {
    const auto first = load<Timestamp>(a.rows.data()), second = load<Timestamp>(b.rows.data());
    return first == second ? a.member > b.member : (first > second) != is_reverse;
  };
}

void begin_labels(resp::ReplyWriter& reply, std::size_t count) {
  reply.protocol() == resp::Protocol::resp3 ? reply.map(count) : reply.array(count);
}

void write_label(resp::ReplyWriter& reply, Bytes name, std::optional<Bytes> value) {
  if (reply.protocol() == resp::Protocol::resp2) reply.array(2);
  reply.bulk(name);
  value ? reply.bulk(*value) : reply.null();
}

void write_selected_labels(resp::ReplyWriter& reply, const Identity& series, Words names) {
  begin_labels(reply, names.size());
  for (const Bytes name : names) {
    const bool is_there = series.any_label([&](const Label& each) {
      if (!equals_ignoring_case(each.name, name)) return false;
      write_label(reply, each.name, each.value);
      return true;
    });
    if (!is_there) write_label(reply, name, std::nullopt);
  }
}

resp::ReplyWriter::Deferred begin_answer(resp::ReplyWriter& reply, const LabelQuery& query) {
  if (query.kind == LabelQuery::Kind::names) return reply.begin_set();
  return reply.protocol() == resp::Protocol::resp3 ? reply.begin_map() : reply.begin_array();
}

}  // namespace

void write_labels(resp::ReplyWriter& reply, const Identity& series) {
  begin_labels(reply, series.label_count());
  series.for_each_label([&](const Label& each) { write_label(reply, each.name, each.value); });
}

Answer::Answer(const LabelQuery& query, resp::Protocol protocol)
    : query_(query), reply_(output_, protocol), all_(begin_answer(reply_, query)) {}

void Answer::add(Finding finding) {
  if (query_.group_label && !Identity(finding.identity).find(*query_.group_label)) return;
  Item& item = items_.emplace_back(Item{std::move(finding)});
  held_bytes_ += sizeof item + item.identity.size() + item.rows.capacity();
  item.name = Identity(item.identity).name();
  if (query_.group_label) item.group = *Identity(item.identity).find(*query_.group_label);
  heap_.push_back(&item);
  std::ranges::push_heap(heap_, kComesLater);
}

Answer::Item& Answer::take_first() {
  Item& first = *heap_.front();
  while (!heap_.empty() && heap_.front()->name == first.name) {
    std::ranges::pop_heap(heap_, kComesLater);
    heap_.pop_back();
  }
  return first;
}

void Answer::release(Item& item) {
  held_bytes_ -= item.rows.capacity();
  std::string().swap(item.rows);
}

bool Answer::advance(std::int64_t& work) {
  while (work > 0) {
    const bool has_member = query_.group_label && !heap_.empty() &&
                            (members_.empty() || heap_.front()->group == members_[0]->group);
    if (!unwritten_.empty()) {
      write_rows(reply_, unwritten_, query_.range.width(), work);
    } else if (has_member) {
      take_member();
      work -= kWorkOfItem;
    } else if (!rests_.empty()) {
      reduce_row(work);
    } else if (!members_.empty()) {
      work -= kWorkOfItem + kWorkOfMerging * std::ssize(members_);
      write_group();
    } else if (!heap_.empty()) {
      write_series(take_first());
      work -= kWorkOfItem;
    } else {
      reply_.end_array(all_, written_);
      return true;
    }
  }
  return false;
}

void Answer::write_head(const Identity& series, std::size_t resp3_parts) {
  ++written_;
  if (!is_resp3()) reply_.array(3);
  reply_.bulk(series.name());
  if (is_resp3()) reply_.array(resp3_parts);
  query_.shows_all_labels ? write_labels(reply_, series)
                          : write_selected_labels(reply_, series, query_.shown_labels);
}

void Answer::write_list(Bytes name, std::span<const Bytes> items) {
  reply_.map(1);
  reply_.bulk(name);
  reply_.array(items.size());
  for (const Bytes each : items) reply_.bulk(each);
}

void Answer::begin_rows() {
  reply_.array(rows_.size() / bytes_of_row(query_.range.width()));
  unwritten_ = rows_;
}

void Answer::write_series(Item& item) {
  if (query_.kind == LabelQuery::Kind::names) {
    ++written_;
    return reply_.bulk(item.name);
  }
  const bool is_range = query_.kind == LabelQuery::Kind::range;
  write_head(Identity(item.identity), is_range ? 3 : 2);
  if (!is_range)
    return item.rows.empty() ? reply_.array(0)
                             : write_sample(reply_, load<Sample>(item.rows.data()));
  if (is_resp3()) {
    std::vector<Bytes> names;
    for (const Aggregator each : query_.range.aggregators) names.push_back(name_of(each));
    write_list("aggregators", names);
  }
  held_bytes_ -= item.rows.capacity();
  rows_ = std::exchange(item.rows, {});
  begin_rows();
}

// ---- Groups.

void Answer::take_member() {
  if (members_.empty()) rows_.clear();
  const Item& item = *members_.emplace_back(&take_first());
  if (item.rows.empty()) return;
  rests_.push_back({item.rows, members_.size()});
  std::ranges::push_heap(rests_, order_of_rests(query_.range.is_reverse));
}

void Answer::reduce_row(std::int64_t& work) {
  const auto order = order_of_rests(query_.range.is_reverse);
  const auto time = load<Timestamp>(rests_.front().rows.data());
  Accumulator gathered{.aggregator = query_.reducer, .is_shifted = true};
  while (!rests_.empty() && load<Timestamp>(rests_.front().rows.data()) == time) {
    std::ranges::pop_heap(rests_, order);
    Bytes& rows = rests_.back().rows;
    gathered.add(load<Sample>(rows.data()));
    rows.remove_prefix(sizeof(Sample));
    rows.empty() ? rests_.pop_back() : void(std::ranges::push_heap(rests_, order));
    work -= kWorkOfMerging;
  }
  const bool has_value = gathered.count != 0 || is_count(query_.reducer);
  const Sample row{time, has_value ? gathered.result() : NAN};
  append_samples(rows_, {&row, 1});
  if (rows_.size() / sizeof(Sample) == query_.range.rows_max) rests_.clear();
}

// RESP2 has the reducer and the sources among the labels, and RESP3 has them apart.
void Answer::write_group() {
  const Bytes label = *query_.group_label, value = members_[0]->group;
  const Bytes reducer = name_of(query_.reducer);
  std::vector<Bytes> sources;
  std::string joined, identity;
  for (Item* const each : std::exchange(members_, {})) {
    if (query_.shows_all_labels || !query_.shown_labels.empty())
      joined.append(sources.empty() ? "" : ",").append(each->name);
    sources.push_back(each->name);
    release(*each);
  }
  const std::string name = std::string(label).append("=").append(value);
  for (const Bytes text : {Bytes(name), label, value}) Identity::append_text(identity, text);
  if (!is_resp3() || !query_.shows_all_labels)
    for (const Bytes text : {Bytes("__reducer__"), reducer, Bytes("__source__"), Bytes(joined)})
      Identity::append_text(identity, text);
  write_head(Identity(identity), 4);
  if (is_resp3()) {
    write_list("reducers", {&reducer, 1});
    write_list("sources", sources);
  }
  begin_rows();
}

}  // namespace banyan::time_series
