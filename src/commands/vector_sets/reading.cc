// The commands that read a vector set, except VSIM.
#include <unordered_map>

#include "commands/drawn_reply.h"
#include "commands/vector_sets/arguments.h"
#include "commands/vector_sets/families.h"

namespace banyan::vector_commands {

using namespace commands;

namespace {

const Element* named_element(const Call& call, const VectorSet* set) {
  return set == nullptr ? nullptr : set->find(call.arg(2));
}

Result<> vcard(Call& call) {
  TRY(const VectorSet* set, find_set(call));
  call.reply.integer(set == nullptr ? 0 : static_cast<std::int64_t>(set->size()));
  return {};
}

Result<> vdim(Call& call) {
  TRY(const VectorSet* set, find_set(call));
  if (set == nullptr) return fail("key does not exist");
  call.reply.integer(set->form().dimension);
  return {};
}

Result<> vemb(Call& call) {
  for (std::size_t at = 3; at < call.size(); ++at)
    if (!call.is(at, "RAW")) return fail("invalid option");
  TRY(const VectorSet* set, find_set(call));
  const Element* const element = named_element(call, set);
  if (element == nullptr) return call.reply.null(), Result<>();
  if (call.size() == 3) {
    call.reply.array(set->form().dimension);
    for (const float each : set->form().restore(element->vector())) call.reply.real(each);
    return {};
  }
  const bool has_range = set->form().quantisation == vector_sets::Quantisation::int8;
  call.reply.array(has_range ? 4 : 3);
  call.reply.simple(set->form().quantisation_name());
  call.reply.bulk(vector_sets::components_of(element->vector()));
  call.reply.real(vector_sets::scale_of(element->vector()).length);
  if (has_range) call.reply.real(vector_sets::scale_of(element->vector()).range);
  return {};
}

Result<> vgetattr(Call& call) {
  TRY(const VectorSet* set, find_set(call));
  const Element* const element = named_element(call, set);
  element != nullptr && !element->attributes().empty() ? call.reply.bulk(element->attributes())
                                                       : call.reply.null();
  return {};
}

Result<> vinfo(Call& call) {
  TRY(const VectorSet* set, find_set(call));
  if (set == nullptr) return call.reply.null_array(), Result<>();
  const std::pair<Bytes, std::uint64_t> figures[] = {
      {"hnsw-m", set->form().links},
      {"vector-dim", set->form().dimension},
      {"projection-input-dim", set->form().input_dimension},
      {"size", set->size()},
      {"max-level", set->graph().top_level()},
      {"attributes-count", set->outline().with_attributes},
      {"vset-uid", vectors::fingerprint_of(call.arg(1)) >> 33},
      {"hnsw-max-node-uid", set->additions()}};
  call.reply.map(1 + std::size(figures));
  call.reply.simple("quant-type");
  call.reply.simple(set->form().quantisation_name());
  for (const auto& [name, figure] : figures) {
    call.reply.simple(name);
    call.reply.integer(static_cast<std::int64_t>(figure));
  }
  return {};
}

Result<> vismember(Call& call) {
  TRY(const VectorSet* set, find_set(call));
  call.reply.boolean(named_element(call, set) != nullptr);
  return {};
}

Result<> vlinks(Call& call) {
  const bool has_scores = call.size() == 4;
  if (call.size() > 4 || (has_scores && !call.is(3, "WITHSCORES"))) return wrong_word_count(call);
  TRY(const VectorSet* set, find_set(call));
  const Element* const element = named_element(call, set);
  if (element == nullptr) return call.reply.null(), Result<>();
  vector_sets::Lists lists;
  (void)set->look_at(element->node, &lists);
  call.reply.array(lists.size());
  for (; !lists.empty(); lists.pop_back()) {
    std::erase_if(lists.back(),
                  [&](vectors::NodeId node) { return set->look_at(node) == nullptr; });
    has_scores ? call.reply.map(lists.back().size()) : call.reply.array(lists.back().size());
    for (const vectors::NodeId node : lists.back()) {
      const Element& other = *set->look_at(node);
      call.reply.bulk(other.name());
      if (has_scores)
        call.reply.real(score_of(set->form().distance(element->vector(), other.vector())));
    }
  }
  return {};
}

// This shuffles the first places, and keeps only those that differ from the original order.
void reply_distinct(Call& call, const VectorSet& set, std::size_t count) {
  std::unordered_map<std::size_t, std::size_t> moved;
  call.reply.array(count);
  for (std::size_t place = 0; place < count; ++place) {
    const std::size_t drawn = place + call.rng().below(set.size() - place);
    const std::size_t displaced = moved.contains(place) ? moved[place] : place;
    call.reply.bulk(
        set.at(std::exchange(moved.try_emplace(drawn, drawn).first->second, displaced)).name());
  }
}

Result<> vrandmember(Call& call) {
  if (call.size() > 3) return wrong_word_count(call);
  const std::optional<std::int64_t> count = call.size() == 3 ? parse_int(call.arg(2)) : 1;
  if (!count) return fail("COUNT value is not an integer");
  if (count == 0) return call.reply.array(0), Result<>();
  TRY(const VectorSet* set, find_set(call));
  if (set == nullptr) return call.size() == 3 ? call.reply.array(0) : call.reply.null(), Result<>();
  const auto draw = [&] { call.reply.bulk(set->at(call.rng().below(set->size())).name()); };
  if (call.size() == 2) return draw(), Result<>();
  const auto bits = static_cast<std::uint64_t>(*count);
  if (*count > 0) return reply_distinct(call, *set, std::min(bits, set->size())), Result<>();
  TRY_DO(check_drawn_count(-bits));
  call.reply.array(-bits);
  return reply_drawn(call, -bits, draw);
}

Result<> vrange(Call& call) {
  if (call.size() > 5) return wrong_word_count(call);
  const std::optional<std::int64_t> count = call.size() == 5 ? parse_int(call.arg(4)) : -1;
  if (!count) return fail("invalid COUNT value");
  const auto is_bound = [](Bytes word) {
    return word == "-" || word == "+" || (word.size() > 1 && (word[0] == '[' || word[0] == '('));
  };
  const Bytes start = call.arg(2), end = call.arg(3);
  if (!is_bound(start)) return fail("invalid start range format");
  if (!is_bound(end)) return fail("invalid end range format");
  if (start == "+" || end == "-")
    return fail("'-' can only be used as first argument, '+' only as second");
  TRY(const VectorSet* set, find_set(call));
  const auto array = call.reply.begin_array();
  std::size_t sent = 0;
  const auto send = [&](const Element& each) {
    if (start[0] == '(' && each.name() == start.substr(1)) return true;
    const bool is_beyond =
        end[0] == '(' ? each.name() >= end.substr(1) : end != "+" && each.name() > end.substr(1);
    if (is_beyond || std::cmp_equal(sent, *count)) return false;
    call.reply.bulk(each.name());
    ++sent;
    return true;
  };
  if (set != nullptr) set->visit_from(start.substr(1), send);
  call.reply.end_array(array, sent);
  return {};
}

constexpr Flag kQuickRead = Flag::readonly | Flag::fast;
constexpr std::string_view kByName = "O(log(N)) for a set of N elements.";

constexpr CommandSpec kReadingTable[] = {
    on_vector_set({.name = "vcard",
                   .summary = "Returns the number of elements in a vector set.",
                   .complexity = "O(1)",
                   .since = "8.0.0",
                   .arity = exactly(2),
                   .flags = kQuickRead,
                   .syntax = "key",
                   .run = vcard}),
    on_vector_set({.name = "vdim",
                   .summary = "Returns the dimension of the vectors in a vector set.",
                   .complexity = "O(1)",
                   .since = "8.0.0",
                   .arity = exactly(2),
                   .flags = kQuickRead,
                   .syntax = "key",
                   .run = vdim}),
    on_vector_set({.name = "vemb",
                   .summary = "Returns the vector of an element, as precisely as it is stored.",
                   .complexity = kByName,
                   .since = "8.0.0",
                   .arity = at_least(3),
                   .flags = kQuickRead,
                   .syntax = "key element [RAW]",
                   .run = vemb}),
    on_vector_set({.name = "vgetattr",
                   .summary = "Returns the JSON attributes of an element of a vector set.",
                   .complexity = kByName,
                   .since = "8.0.0",
                   .arity = exactly(3),
                   .flags = kQuickRead,
                   .syntax = "key element",
                   .run = vgetattr}),
    on_vector_set({.name = "vinfo",
                   .summary = "Returns the options and the size of a vector set.",
                   .complexity = "O(1)",
                   .since = "8.0.0",
                   .arity = exactly(2),
                   .flags = kQuickRead,
                   .syntax = "key",
                   .run = vinfo}),
    on_vector_set({.name = "vismember",
                   .summary = "Reports whether a vector set has an element.",
                   .complexity = kByName,
                   .since = "8.2.0",
                   .arity = exactly(3),
                   .flags = Flag::readonly,
                   .syntax = "key element",
                   .run = vismember}),
    on_vector_set({.name = "vlinks",
                   .summary = "Returns the neighbours of an element on each level of the graph.",
                   .complexity = kByName,
                   .since = "8.0.0",
                   .arity = at_least(3),
                   .flags = kQuickRead,
                   .syntax = "key element [WITHSCORES]",
                   .run = vlinks}),
    on_vector_set({.name = "vrandmember",
                   .summary = "Returns random elements of a vector set.",
                   .complexity = "O(N) for N elements returned.",
                   .since = "8.0.0",
                   .arity = at_least(2),
                   .flags = Flag::readonly,
                   .syntax = "key [count:integer]",
                   .run = vrandmember}),
    on_vector_set({.name = "vrange",
                   .summary = "Returns the elements of a vector set whose names lie in a range.",
                   .complexity = "O(log(N)+M) for M of N elements.",
                   .since = "8.4.0",
                   .arity = at_least(4),
                   .flags = Flag::readonly,
                   .syntax = "key start end [count:integer]",
                   .run = vrange}),
};
static_assert(valid(kReadingTable));

}  // namespace

Family reading_commands() { return kReadingTable; }

}  // namespace banyan::vector_commands
