#include "programs/dashboard/core/key_tree.h"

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
  if (names_ == kNamesMax || branch->names.size() == kNamesPerPrefix || key.size() > kNameBytesMax)
    return;
  ++names_;
  branch->names.emplace_back(key);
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
