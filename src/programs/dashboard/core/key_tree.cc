#include "programs/dashboard/core/key_tree.h"

#include <algorithm>

namespace banyan::dashboard {

void KeyTree::add(Bytes key, std::int64_t bytes) {
  if (bytes > (biggest_.size() < kBiggestMax ? 0 : biggest_.begin()->first) &&
      key.size() <= kNameBytesMax) {
    biggest_.emplace(bytes, key);
    if (biggest_.size() > kBiggestMax) biggest_.erase(biggest_.begin());
  }
  Branch* branch = &root_;
  ++branch->keys;
  branch->bytes += bytes;
  Bytes rest = key;
  for (std::size_t end = rest.find(':'); end != Bytes::npos; end = rest.find(':')) {
    const Bytes part = rest.substr(0, end + 1);
    auto child = branch->children.find(part);
    if (child == branch->children.end()) {
      if (prefixes_ == kPrefixesMax || branch->children.size() == kChildrenMax ||
          part.size() > kNameBytesMax)
        break;
      ++prefixes_;
      child = branch->children.emplace(part, Branch()).first;
    }
    branch = &child->second;
    ++branch->keys;
    branch->bytes += bytes;
    rest.remove_prefix(part.size());
  }
  if (key.size() <= kNameBytesMax) add_name(branch->names, key);
}

void KeyTree::add_name(std::vector<std::string>& names, Bytes key) {
  const auto place = std::lower_bound(names.begin(), names.end(), key);
  if (place != names.end() && *place == key) return;  // SCAN has returned it twice
  const bool is_full = names_ == kNamesMax || names.size() == kNamesPerPrefix;
  if (is_full && place == names.end()) return;
  names.emplace(place, key);
  if (is_full) return names.pop_back();
  ++names_;
}

const KeyTree::Branch* KeyTree::find(Bytes prefix) const {
  const Branch* branch = &root_;
  while (!prefix.empty()) {
    const Bytes part = prefix.substr(0, std::min(prefix.find(':'), prefix.size() - 1) + 1);
    const auto child = branch->children.find(part);
    if (child == branch->children.end()) return nullptr;
    branch = &child->second;
    prefix.remove_prefix(part.size());
  }
  return branch;
}

}  // namespace banyan::dashboard
