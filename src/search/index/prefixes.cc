#include "search/index/prefixes.h"

namespace banyan::search {
namespace {

std::vector<Bytes> shortest_prefixes(const Index& index) {
  std::vector<Bytes> all = views_of(index.definition().prefixes), shortest;
  std::ranges::sort(all);
  for (const Bytes prefix : all)
    if (shortest.empty() || !prefix.starts_with(shortest.back())) shortest.push_back(prefix);
  return shortest;
}

}  // namespace

Prefixes::Node& Prefixes::open(Bytes prefix) {
  Node* node = &root_;
  while (!prefix.empty()) {
    const std::size_t number = node->first_bytes.find(prefix[0]);
    if (number == Bytes::npos) {
      node->first_bytes += prefix[0];
      return node->children.emplace_back(std::string(prefix));
    }
    node = &node->children[number];
    const auto common =
        static_cast<std::size_t>(std::ranges::mismatch(prefix, node->label).in1 - prefix.begin());
    if (common < node->label.size()) {
      Node lower = std::exchange(*node, {.label = node->label.substr(0, common)});
      lower.label.erase(0, common);
      node->first_bytes = lower.label[0];
      node->children.push_back(std::move(lower));
    }
    prefix.remove_prefix(common);
  }
  return *node;
}

void Prefixes::add(Index& index) {
  for (const Bytes prefix : shortest_prefixes(index)) open(prefix).indexes.push_back(&index);
}

void Prefixes::remove(const Index& index) {
  for (Bytes prefix : shortest_prefixes(index)) {
    std::vector<Node*> path{&root_};
    for (; !prefix.empty(); prefix.remove_prefix(path.back()->label.size()))
      path.push_back(&path.back()->children.at(path.back()->first_bytes.find(prefix[0])));
    CHECK(std::erase(path.back()->indexes, &index) == 1);
    while (path.size() > 1 && path.back()->indexes.empty() && path.back()->children.empty()) {
      Node& parent = *path.end()[-2];
      const std::ptrdiff_t number = path.back() - parent.children.data();
      parent.first_bytes.erase(parent.first_bytes.begin() + number);
      parent.children.erase(parent.children.begin() + number);
      path.pop_back();
    }
  }
}

}  // namespace banyan::search
