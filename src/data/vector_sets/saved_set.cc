#include "data/vector_sets/saved_set.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <deque>
#include <map>
#include <unordered_map>

namespace banyan::vector_sets {
namespace {

using encodings::FigureReader;
using encodings::FigureWriter;

constexpr std::uint64_t kHasProjection = 1, kHasAttributes = 2;
constexpr std::size_t kSavedLinksMax = 4UL * kLinksMax;  // in one list, for Redis
constexpr std::size_t kWorkOfLink = 16;

// Returns the two lower ids to which an element has shortcuts. Requires: `id` is at least 2.
std::array<std::uint64_t, 2> shortcuts_of(std::uint64_t id) {
  const std::uint64_t hash = vectors::fingerprint_of({reinterpret_cast<char*>(&id), sizeof id});
  return {1 + (hash >> 32) % (id - 1), 1 + (hash & 0xffff'ffff) % (id - 1)};
}

bool is_shortcut(std::uint64_t one, std::uint64_t other) {
  const auto [low, high] = std::minmax(one, other);
  return high >= 2 && std::ranges::count(shortcuts_of(high), low) != 0;
}

// The links of a set that is being saved.
class MutualLinks {
 public:
  // Each of these two is called for all nodes in turn, and returns its work.
  std::size_t copy(const VectorSet& set, NodeId node) {
    Row& row = rows_.emplace_back();
    Lists lists;
    if (set.look_at(node, &lists) == nullptr) return 0;
    nodes_by_id_.push_back(node);
    row.id = static_cast<std::uint32_t>(nodes_by_id_.size() - 1);
    row.levels = static_cast<std::uint8_t>(lists[0].empty() ? 1 : lists.size());
    for (unsigned level = 0; level < row.levels; ++level)
      list(node, level) = std::move(lists[level]);
    return kWorkOfLink * row.lowest.size();
  }

  std::size_t complete(NodeId node) {
    Row& row = rows_[node];
    if (row.levels == 0) return 0;
    for (unsigned level = 0; level < row.levels; ++level)
      std::erase_if(list(node, level), [&](NodeId other) { return !answer(other, level, node); });
    if (row.id >= 2)
      for (const std::uint64_t id : shortcuts_of(row.id))
        if (row.lowest.size() < kSavedLinksMax && answer(nodes_by_id_[id], 0, node))
          (void)answer(node, 0, nodes_by_id_[id]);
    return 4 * kWorkOfLink * row.lowest.size();
  }

  unsigned levels(NodeId node) const { return rows_[node].levels; }
  std::uint64_t id(NodeId node) const { return rows_[node].id; }
  std::vector<NodeId>& list(NodeId node, unsigned level) {
    return level == 0 ? rows_[node].lowest : upper_[{node, level}];
  }

 private:
  struct Row {
    std::vector<NodeId> lowest;
    std::uint32_t id = 0;     // in the file
    std::uint8_t levels = 0;  // 0 if the node has no element
  };

  // Makes sure that `from` links to `to`. Returns false if it cannot.
  bool answer(NodeId from, unsigned level, NodeId to) {
    if (from >= rows_.size() || level >= rows_[from].levels) return false;
    std::vector<NodeId>& links = list(from, level);
    if (std::ranges::find(links, to) != links.end()) return true;
    if (links.size() == kSavedLinksMax) return false;
    links.push_back(to);
    return true;
  }

  std::deque<Row> rows_;
  std::map<std::pair<NodeId, unsigned>, std::vector<NodeId>> upper_;
  std::deque<NodeId> nodes_by_id_{vectors::kNoNode};  // Redis does not accept the id 0
};

void save_projection(FigureWriter& out, const Form& form) {
  constexpr std::size_t kEntriesOfPage = FigureWriter::kPageBytes / sizeof(float);
  const std::size_t entries = std::size_t{form.dimension} * form.input_dimension;
  out.number(form.input_dimension);
  out.pages(entries * sizeof(float), [&](std::string& to, std::size_t page) {
    for (std::size_t i = page * kEntriesOfPage; i < std::min(entries, (page + 1) * kEntriesOfPage);
         ++i) {
      const float entry = form.projection_at(static_cast<std::uint32_t>(i / form.input_dimension),
                                             static_cast<std::uint32_t>(i % form.input_dimension));
      to.append(reinterpret_cast<const char*>(&entry), sizeof entry);
    }
  });
}

// These are the parameters of version 0, for which Redis itself finds the worst link of each list.
void save_parameters(FigureWriter& out, const Form& form, NodeId node, const Element& element,
                     MutualLinks& links) {
  std::size_t count = 3;
  for (unsigned level = 0; level < links.levels(node); ++level)
    count += 2 + links.list(node, level).size();
  out.number(count);
  out.number(links.id(node));
  out.number(links.levels(node) - 1);
  for (unsigned level = 0; level < links.levels(node); ++level) {
    const std::vector<NodeId> list = std::move(links.list(node, level));
    const std::size_t usual = level != 0 ? form.links : 2UL * form.links;
    out.number(list.size());
    out.number(std::max(list.size(), usual));
    for (const NodeId other : list) out.number(links.id(other));
  }
  out.number(std::bit_cast<std::uint64_t>(scale_of(element.vector())));
}

class SetLoader {
 public:
  explicit SetLoader(FigureReader& in) : in_(in) {}

  Result<VectorSet> load() {
    Form form;
    TRY_DO(in_.number_into(form.dimension));
    TRY(const std::uint64_t count, in_.number());
    TRY(const std::uint64_t options, in_.number());
    TRY(const std::uint64_t flags, in_.number());
    form.quantisation = static_cast<Quantisation>(options & 0xff);
    if (options >> 8 != 0) form.links = options >> 8 & 0xffff;
    if ((flags & kHasProjection) != 0) TRY_DO(in_.number_into(form.input_dimension));
    if (!form.is_valid() || flags > (kHasProjection | kHasAttributes) || count == 0)
      return in_.corrupt("the dimension, the options or the size of a vector set is not valid");
    if ((flags & kHasProjection) != 0) TRY_DO(check_projection(form));
    set_ = VectorSet(form);
    for (std::uint64_t i = 0; i < count; ++i) TRY_DO(load_element((flags & kHasAttributes) != 0));
    set_.take_links([this](const auto& visit) { visit_lists(visit); }, std::move(linked_));
    set_.work();
    return std::move(set_);
  }

 private:
  Result<> check_projection(const Form& form) {
    TRY(const Bytes matrix, in_.text());
    if (form.input_dimension == 0 ||
        matrix.size() != sizeof(float) * form.dimension * form.input_dimension)
      return in_.corrupt("the projection has the wrong size");
    const char* at = matrix.data();
    for (std::uint32_t row = 0; row < form.dimension; ++row)
      for (std::uint32_t column = 0; column < form.input_dimension; ++column, at += sizeof(float))
        if (!(std::abs(banyan::load<float>(at) - form.projection_at(row, column)) < 1e-6F))
          return in_.corrupt("the projection is not the one that REDUCE makes");
    return {};
  }

  Result<> load_element(bool has_attributes) {
    TRY(const Bytes given_name, in_.text());
    const std::string name(given_name);
    TRY(const Bytes given_attributes, has_attributes ? in_.text() : Result<Bytes>(""));
    const std::string attributes(given_attributes);
    TRY(const Bytes components, in_.text());
    std::string vector = stored_vector(components, {});
    if (vector.size() != set_.form().stored_bytes())
      return in_.corrupt("a vector has the wrong length");
    TRY_DO(read_parameters());
    auto scale = std::bit_cast<Scale>(parameters_.back());
    // Redis leaves the range undefined where it does not use it.
    if (set_.form().quantisation != Quantisation::int8) scale.range = 0;
    store_to(vector.data() + components.size(), scale);
    const std::size_t size = set_.size();
    const bool is_linked = links_[0] != 0;
    const auto level =
        is_linked ? std::optional(static_cast<unsigned>(parameters_[1] & 0xff)) : std::nullopt;
    const NodeId node = set_.put(name, vector, attributes, level).node;
    if (set_.size() == size) return in_.corrupt("two elements have the same name");
    if (!is_linked || !nodes_by_id_.try_emplace(parameters_[0], node).second) return {};
    linked_.push_back(node);
    lists_.push_back(node);
    lists_.insert(lists_.end(), links_.begin(), links_.end());
    return {};
  }

  // Leaves the scale as the last parameter. `links_` gets the count and the ids of each level.
  Result<> read_parameters() {
    TRY(std::uint64_t left, in_.number());
    for (parameters_.clear(); left > 0; --left) {
      TRY(const std::uint64_t parameter, in_.number());
      parameters_.push_back(parameter);
    }
    const std::size_t size = parameters_.size();
    if (size < 5 || (parameters_[1] & 0xff) > kLevelMax || parameters_[1] >> 24 > 1)
      return in_.corrupt("the level or the version of an element is not valid");
    std::size_t at = 2;
    links_.clear();
    for (std::uint64_t level = 0; level <= (parameters_[1] & 0xff); ++level) {
      const std::size_t extra = 2 + (parameters_[1] >> 24);
      if (at + extra >= size || parameters_[at] >= size - at - extra)
        return in_.corrupt("the links of an element are incomplete");
      const std::size_t count = parameters_[at];
      const std::size_t count_at = links_.size();
      links_.push_back(0);
      for (const std::uint64_t other : std::span(parameters_).subspan(at + 2, count))
        if (level != 0 || !is_shortcut(parameters_[0], other)) links_.push_back(other);
      links_[count_at] = links_.size() - count_at - 1;
      at += count + extra;
    }
    parameters_.resize(at + 1);
    return {};
  }

  // The node's own links come before the reverse ones, so a list that is too long is cut at its
  // end.
  void visit_lists(const vectors::SavedGraph::Visit& visit) {
    const vectors::Nodes& nodes = set_.graph().nodes();
    const auto take = [this] {
      const std::uint64_t number = lists_.front();
      lists_.pop_front();
      return number;
    };
    std::vector<NodeId> links;
    while (!lists_.empty()) {
      const auto node = static_cast<NodeId>(take());
      for (unsigned level = 0; level <= nodes.head(node).level; ++level) {
        std::size_t lost = 0;
        links.clear();
        for (std::uint64_t left = take(); left > 0; --left) {
          const auto found = nodes_by_id_.find(take());
          if (found == nodes_by_id_.end() || found->second == node ||
              (level != 0 && nodes.head(found->second).level < level))
            ++lost;
          else if (links.size() < nodes.capacity(level) &&
                   !std::ranges::count(links, found->second))
            links.push_back(found->second);
        }
        visit(node, level, links, lost);
      }
    }
  }

  FigureReader& in_;
  VectorSet set_;
  std::vector<std::uint64_t> parameters_, links_;  // of the current element
  std::deque<std::uint64_t> lists_;                // each node, followed by its `links_`
  std::unordered_map<std::uint64_t, NodeId> nodes_by_id_;
  std::vector<NodeId> linked_;
};

}  // namespace

void save(FigureWriter& out, const VectorSet& set) {
  const Form& form = set.form();
  const VectorSet::Outline outline = set.outline();
  out.number(form.dimension);
  out.number(outline.size);
  out.number(form.links << 8 | std::to_underlying(form.quantisation));
  out.number((form.input_dimension != 0 ? kHasProjection : 0) |
             (outline.with_attributes != 0 ? kHasAttributes : 0));
  if (form.input_dimension != 0) save_projection(out, form);
  if (out.notes() == nullptr) out.notes() = std::make_shared<MutualLinks>();
  auto& links = *static_cast<MutualLinks*>(out.notes().get());
  const auto for_each_node = [&](const auto& step) {
    out.rows(outline.node_limit, [&](std::size_t node) { return step(static_cast<NodeId>(node)); });
  };
  for_each_node([&](NodeId node) { return links.copy(set, node); });
  for_each_node([&](NodeId node) { return links.complete(node); });
  for_each_node([&](NodeId node) -> std::size_t {
    if (links.levels(node) == 0) return 0;
    const Element& element = *set.look_at(node);
    out.text([&] { return std::string(element.name()); });
    if (outline.with_attributes != 0) out.text([&] { return std::string(element.attributes()); });
    out.text([&] { return std::string(components_of(element.vector())); });
    save_parameters(out, form, node, element, links);
    return 0;
  });
}

Result<VectorSet> load_vector_set(FigureReader& in, std::uint64_t /*version*/) {
  return SetLoader(in).load();
}

}  // namespace banyan::vector_sets
