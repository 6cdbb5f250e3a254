#include "search/matching/measure.h"

#include "data/values/collection.h"

namespace banyan::search {
namespace {

constexpr std::size_t kKeysAtOnce = 16;

}  // namespace

Measure::Measure(const Indexes& indexes, const Index& index, const FieldVector& vector)
    : indexes_(indexes),
      index_(index),
      field_(vector.field),
      vectors_(index.contents().vectors(field_)),
      probe_(vectors_.graph().nodes().coder(), vector.vector) {}

void Measure::prefetch_codes(DocId doc) const {
  const vectors::Nodes& nodes = vectors_.graph().nodes();
  vectors_.for_each_node(doc, [&](vectors::NodeId node) { nodes.prefetch_code(nodes.code(node)); });
}

double Measure::bound(DocId doc) const {
  const vectors::Nodes& nodes = vectors_.graph().nodes();
  const vectors::Coder& coder = nodes.coder();
  double least = NAN;
  vectors_.for_each_node(doc, [&](vectors::NodeId node) {
    const char* const code = nodes.code(node);
    const double its =
        coder.least_distance(probe_.target(), code, coder.estimate(probe_.target(), code));
    if (!(least <= its)) least = its;
  });
  return least;
}

double Measure::distance_in(const store::Entry& entry) const {
  const vectors::Space& space = options().graph.space;
  const Bytes all = read_vectors(index_.source(field_), space, entry, room_);
  double least = INFINITY;
  for (std::size_t at = 0; at < all.size(); at += space.vector_bytes())
    least = std::min(least, probe_.distance_to(all.substr(at, space.vector_bytes())));
  return least;
}

double Measure::distance(DocId doc, const store::Entry* entry) const {
  bool has_vector = false;
  vectors_.for_each_node(doc, [&](vectors::NodeId) { has_vector = true; });
  if (!has_vector) return NAN;
  return distance_in(entry ? *entry : *indexes_.entry_of(index_.documents().at(doc).key()));
}

// The way to a vector leads through eight blocks of memory. Each step is taken for all keys before
// the next, so that the waits overlap.
void Measure::compute_distances(std::span<Near> some) const {
  const DocumentTable& documents = index_.documents();
  std::array<Bytes, kKeysAtOnce> keys;
  std::array<const store::Entry*, kKeysAtOnce> entries{};
  std::array<values::MemberProbe, kKeysAtOnce> probes{};
  const std::size_t count = some.size();
  for (std::size_t i = 0; i < count; ++i) {
    keys[i] = documents.at(some[i].doc).key();
    prefetch_line(keys[i].data());
  }
  indexes_.find_entries(std::span(keys).first(count), entries.data());
  for (std::size_t i = 0; i < count; ++i) values::prefetch_contents(entries[i]->body());
  for (std::size_t i = 0; i < count; ++i)
    probes[i] = values::prefetch_member(entries[i]->type(), entries[i]->body(),
                                        index_.source(field_).text());
  for (const values::MemberProbe& probe : probes)
    if (probe.table != nullptr) values::prefetch_block(probe);
  for (const values::MemberProbe& probe : probes)
    if (probe.table != nullptr) values::prefetch_item(probe);
  for (std::size_t i = 0; i < count; ++i) some[i].distance = distance_in(*entries[i]);
}

std::optional<std::vector<Measure::Near>> Measure::walk(vectors::Breadth breadth,
                                                        const std::function<bool(DocId)>& admit,
                                                        std::size_t budget) const {
  const vectors::Graph& graph = vectors_.graph();
  const vectors::Nodes& nodes = graph.nodes();
  if (!graph.has_links() || graph.unlinked() > bounds_at_once()) return std::nullopt;
  vectors::Admit admit_node;
  if (admit) admit_node = [&](vectors::NodeId node) { return admit(nodes.owner(node)); };
  const auto found = graph.search(probe_.target(), breadth, admit_node, budget);
  if (!found) return std::nullopt;
  std::vector<Near> all;
  all.reserve(found->size());
  for (const auto [estimate, node] : *found) {
    all.push_back({nodes.coder().least_distance(probe_.target(), nodes.code(node), estimate),
                   nodes.owner(node)});
    prefetch_line(&index_.documents().at(all.back().doc));
  }
  if (!vectors_.has_several_for_any()) return all;
  std::ranges::sort(all, {}, [](const Near& each) { return std::pair(each.doc, each.distance); });
  all.erase(std::ranges::unique(all, {}, &Near::doc).begin(), all.end());
  return all;
}

// The documents are taken in the order of their bounds, until none can be among the nearest.
void Measure::keep_nearest(std::vector<Near>& all, std::size_t count) const {
  const auto is_farther = [](const Near& a, const Near& b) { return b < a; };
  std::make_heap(all.begin(), all.end(), is_farther);
  std::vector<Near> best, some;
  best.reserve(std::min(count, all.size()) + 1);
  const auto may_follow = [&] {
    if (all.empty() || count == 0) return false;
    if (best.size() < count) return best.size() + some.size() < count;
    return all.front() < best.front();
  };
  while (may_follow()) {
    for (; may_follow() && some.size() < kKeysAtOnce; all.pop_back()) {
      std::pop_heap(all.begin(), all.end(), is_farther);
      some.push_back(all.back());
    }
    compute_distances(some);
    for (const Near& each : some) {
      best.push_back(each);
      std::push_heap(best.begin(), best.end());
      if (best.size() <= count) continue;
      std::pop_heap(best.begin(), best.end());
      best.pop_back();
    }
    some.clear();
  }
  std::sort_heap(best.begin(), best.end());
  all = std::move(best);
}

}  // namespace banyan::search
