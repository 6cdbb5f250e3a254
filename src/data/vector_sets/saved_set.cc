#include "data/vector_sets/saved_set.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <deque>

#include "data/encodings/packed_table.h"
#include "data/vector_sets/mutual_links.h"

namespace banyan::vector_sets {
namespace {

using encodings::FigureReader;
using encodings::FigureWriter;
using encodings::PackedTable;

constexpr std::uint64_t kHasProjection = 1, kHasAttributes = 2;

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
void save_parameters(FigureWriter& out, const Form& form, NodeId node, const Lists& lists,
                     const Scale& scale, const MutualLinks& links) {
  std::size_t count = 3;
  for (const std::vector<NodeId>& list : lists) count += 2 + list.size();
  out.number(count);
  out.number(links.id(node));
  out.number(lists.size() - 1);
  for (unsigned level = 0; level < lists.size(); ++level) {
    const std::size_t usual = level != 0 ? form.links : 2UL * form.links;
    out.number(lists[level].size());
    out.number(std::max(lists[level].size(), usual));
    for (const NodeId other : lists[level]) out.number(links.id(other));
  }
  out.number(std::bit_cast<std::uint64_t>(scale));
}

template <class T>
Bytes bytes_of(const T& value) {
  return {reinterpret_cast<const char*>(&value), sizeof value};
}

// Gives the elements their links while they are loaded, so that no pass over all must follow.
//
// The links of a file go both ways, so both are made when the later element arrives. A list that is
// too long for our graph is cut at its end, and only the links that were cut off are remembered.
class LinkLoader {
 public:
  explicit LinkLoader(const HashSecret& secret)
      : sparse_(PackedTable::Kind::hash, secret), cut_off_(PackedTable::Kind::set, secret) {}

  // Returns false if the id is taken.
  bool add_node(std::uint64_t id, NodeId node) {
    if (node_of(id) != vectors::kNoNode) return false;
    if (dense_.empty()) first_id_ = id;
    if (id - first_id_ == dense_.size())
      dense_.push_back(node);
    else
      sparse_.insert({bytes_of(id), bytes_of(node)}, sparse_.hash_of(bytes_of(id)));
    return true;
  }

  void add_list(VectorSet& set, std::uint64_t id, unsigned level,
                std::span<const std::uint64_t> ids) {
    const NodeId node = node_of(id);
    const vectors::Nodes& nodes = set.graph().nodes();
    links_.clear();
    answers_.clear();
    for (std::size_t at = 0; at < ids.size(); ++at) {
      const NodeId other = node_of(ids[at]);
      const bool fits = at < nodes.capacity(level);
      if (other == vectors::kNoNode) {
        if (!fits) note_cut({id, ids[at], level});
        continue;
      }
      prefetch_line(nodes.start(other));
      if (fits) links_.push_back(other);
      if (!take_cut({ids[at], id, level})) answers_.push_back(other);
    }
    set.add_links(node, level, links_);
    for (const NodeId other : answers_) set.add_links(other, level, {&node, 1});
  }

 private:
  struct Link {
    std::uint64_t from, to, level;
  };

  NodeId node_of(std::uint64_t id) const {
    if (id - first_id_ < dense_.size()) return dense_[id - first_id_];
    const auto slot = sparse_.empty() ? PackedTable::Slot() : sparse_.find(bytes_of(id));
    return slot ? load<NodeId>(sparse_.item(slot).value.data()) : vectors::kNoNode;
  }
  void note_cut(const Link& link) {
    const std::uint64_t hash = cut_off_.hash_of(bytes_of(link));
    if (!cut_off_.find(bytes_of(hash)))
      cut_off_.insert({.member = bytes_of(hash)}, cut_off_.hash_of(bytes_of(hash)));
  }
  bool take_cut(const Link& link) {
    const std::uint64_t hash = cut_off_.hash_of(bytes_of(link));
    const PackedTable::Slot slot = cut_off_.find(bytes_of(hash));
    if (slot) cut_off_.erase(slot);
    return static_cast<bool>(slot);
  }

  // The nodes by their ids. Our own ids follow each other.
  std::uint64_t first_id_ = 0;
  std::deque<NodeId> dense_;
  PackedTable sparse_;
  PackedTable cut_off_;  // hashes of links
  std::vector<NodeId> links_, answers_;
};

class SetLoader final : public encodings::FigureLoader<VectorSet> {
 public:
  Result<bool> step(FigureReader& in) override {
    if (left_ == 0) {
      TRY_DO(load_head(in));
      return false;
    }
    TRY_DO(load_element(in));
    return --left_ == 0;
  }
  VectorSet take() override {
    set_.end_links();
    set_.work();
    return std::move(set_);
  }
  std::size_t forget() override {
    if (!links_) return 0;
    links_.emplace(secret_);
    return std::exchange(set_, VectorSet(set_.form())).memory_bytes();
  }

 private:
  Result<> load_head(FigureReader& in) {
    Form form;
    TRY_DO(in.number_into(form.dimension));
    TRY(const std::uint64_t count, in.number());
    TRY(const std::uint64_t options, in.number());
    TRY(const std::uint64_t flags, in.number());
    form.quantisation = static_cast<Quantisation>(options & 0xff);
    if (options >> 8 != 0) form.links = options >> 8 & 0xffff;
    if ((flags & kHasProjection) != 0) TRY_DO(in.number_into(form.input_dimension));
    if (!form.is_valid() || flags > (kHasProjection | kHasAttributes) || count == 0)
      return in.corrupt("the dimension, the options or the size of a vector set is not valid");
    if ((flags & kHasProjection) != 0) TRY_DO(check_projection(in, form));
    set_ = VectorSet(form);
    links_.emplace(secret_ = in.secret());
    has_attributes_ = (flags & kHasAttributes) != 0;
    left_ = count;
    return {};
  }

  static Result<> check_projection(FigureReader& in, const Form& form) {
    TRY(const Bytes matrix, in.text());
    if (form.input_dimension == 0 ||
        matrix.size() != sizeof(float) * form.dimension * form.input_dimension)
      return in.corrupt("the projection has the wrong size");
    const char* at = matrix.data();
    for (std::uint32_t row = 0; row < form.dimension; ++row)
      for (std::uint32_t column = 0; column < form.input_dimension; ++column, at += sizeof(float))
        if (!(std::abs(banyan::load<float>(at) - form.projection_at(row, column)) < 1e-6F))
          return in.corrupt("the projection is not the one that REDUCE makes");
    return {};
  }

  Result<> load_element(FigureReader& in) {
    TRY(name_, in.text());
    TRY(attributes_, has_attributes_ ? in.text() : Result<Bytes>(""));
    TRY(const Bytes components, in.text());
    std::string vector = stored_vector(components, {});
    if (vector.size() != set_.form().stored_bytes())
      return in.corrupt("a vector has the wrong length");
    TRY(Scale scale, read_parameters(in));
    // Redis leaves the range undefined where it does not use it.
    if (set_.form().quantisation != Quantisation::int8) scale.range = 0;
    store_to(vector.data() + vector.size() - sizeof scale, scale);
    const std::size_t size = set_.size();
    const bool is_linked = !lists_[0].empty();
    const auto top = static_cast<unsigned>(lists_.size() - 1);
    const NodeId node =
        set_.put(name_, vector, attributes_, is_linked ? std::optional(top) : std::nullopt).node;
    if (set_.size() == size) return in.corrupt("two elements have the same name");
    if (!is_linked || !links_->add_node(parameters_[0], node)) return {};
    for (unsigned level = 0; level <= top; ++level)
      links_->add_list(set_, parameters_[0], level, lists_[level]);
    return {};
  }

  // `lists_` gets the ids of each level.
  Result<Scale> read_parameters(FigureReader& in) {
    TRY(std::uint64_t left, in.number());
    for (parameters_.clear(); left > 0; --left) {
      TRY(const std::uint64_t parameter, in.number());
      parameters_.push_back(parameter);
    }
    const std::size_t size = parameters_.size();
    if (size < 5 || (parameters_[1] & 0xff) > kLevelMax || parameters_[1] >> 24 > 1)
      return in.corrupt("the level or the version of an element is not valid");
    std::size_t at = 2;
    lists_.resize((parameters_[1] & 0xff) + 1);
    for (std::size_t level = 0; level < lists_.size(); ++level) {
      const std::size_t extra = 2 + (parameters_[1] >> 24);
      if (at + extra >= size || parameters_[at] >= size - at - extra)
        return in.corrupt("the links of an element are incomplete");
      const std::size_t count = parameters_[at];
      lists_[level].clear();
      for (const std::uint64_t other : std::span(parameters_).subspan(at + 2, count))
        if (level != 0 || !is_shortcut(parameters_[0], other)) lists_[level].push_back(other);
      at += count + extra;
    }
    return std::bit_cast<Scale>(parameters_[at]);
  }

  VectorSet set_;
  HashSecret secret_;
  std::optional<LinkLoader> links_;
  std::uint64_t left_ = 0;  // elements; 0 before the head
  bool has_attributes_ = false;
  // These are of the current element.
  std::string name_, attributes_;
  std::vector<std::uint64_t> parameters_;
  std::vector<std::vector<std::uint64_t>> lists_;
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
  if (out.notes() == nullptr) out.notes() = std::make_shared<MutualLinks>(set);
  auto& links = *static_cast<MutualLinks*>(out.notes().get());
  const auto for_each_node = [&](const auto& step) {
    out.rows(links.node_limit(), [&](std::size_t node) { return step(static_cast<NodeId>(node)); });
  };
  for_each_node([&](NodeId node) { return links.announce(set, node); });
  Lists lists;
  for_each_node([&](NodeId node) -> std::size_t {
    constexpr std::size_t kWorkOfSavedLink = 32;
    const Element* const element = links.complete(set, node, lists);
    if (element == nullptr) return 0;
    out.text([&] { return std::string(element->name()); });
    if (outline.with_attributes != 0) out.text([&] { return std::string(element->attributes()); });
    out.text([&] { return std::string(components_of(element->vector())); });
    save_parameters(out, form, node, lists, scale_of(element->vector()), links);
    return kWorkOfSavedLink * lists[0].size();
  });
}

encodings::LoaderOf<VectorSet> vector_set_loader(std::uint64_t /*version*/) {
  return std::make_unique<SetLoader>();
}

}  // namespace banyan::vector_sets
