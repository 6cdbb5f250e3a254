#include "data/vectors/nodes.h"

#include <algorithm>
#include <cstring>

#include "base/check.h"

namespace banyan::vectors {
namespace {

constexpr std::align_val_t kPageAlignment{64};

}  // namespace

Nodes::Nodes(const GraphOptions& options)
    : coder_(options),
      links_(options.links),
      head_at_(2 * sizeof(Link) * options.links),
      code_bytes_(coder_.code_bytes()),
      stride_((head_at_ + sizeof(Head) + code_bytes_ + sizeof(NodeId) + 7) / 8 * 8) {}

Nodes::~Nodes() {
  for (const Page& page : pages_) {
    for (std::size_t i = 0; i < page.count; ++i)
      delete[] reinterpret_cast<Head*>(page.start + i * stride_ + head_at_)->upper_links;
    ::operator delete(page.start, kPageAlignment);
  }
}

NodeId Nodes::take_number() {
  if (!free_numbers_.empty() && free_numbers_.front() < limit_) {
    std::ranges::pop_heap(free_numbers_, std::greater());
    const NodeId node = free_numbers_.back();
    free_numbers_.pop_back();
    return node;
  }
  free_numbers_ = std::vector<NodeId>();
  CHECK(limit_ < kNoNode);
  if (const unsigned part = part_of(limit_); table_[part] == nullptr) {
    table_[part] = std::make_unique_for_overwrite<char*[]>(kFirstPart << part);
    bytes_ += (kFirstPart << part) * sizeof(char*);
  }
  return limit_++;
}

void Nodes::give_number_back(NodeId node) {
  address(node) = nullptr;
  free_numbers_.push_back(node);
  std::ranges::push_heap(free_numbers_, std::greater());
  while (limit_ != 0 && address(limit_ - 1) == nullptr) {
    const unsigned part = part_of(--limit_);
    if (limit_ + kFirstPart != kFirstPart << part) continue;
    table_[part] = nullptr;
    bytes_ -= (kFirstPart << part) * sizeof(char*);
  }
  if (free_numbers_.front() >= limit_) free_numbers_ = std::vector<NodeId>();
}

// A new page adds about an eighth, so that a small graph has little unused room.
char* Nodes::take_place() {
  if (pages_.empty() || (pages_.back().count + 1) * stride_ > pages_.back().bytes) {
    const std::size_t most = std::max<std::size_t>(64 << 10, 16 * stride_);
    const std::size_t bytes = std::bit_ceil(std::clamp(bytes_ / 12, 4 * stride_, most));
    pages_.push_back({static_cast<char*>(::operator new(bytes, kPageAlignment)),
                      static_cast<std::uint32_t>(bytes), 0});
    bytes_ += bytes;
  }
  return pages_.back().start + pages_.back().count++ * stride_;
}

NodeId Nodes::insert(unsigned level) {
  const NodeId node = take_number();
  address(node) = take_place();
  store_to(start(node) + stride_ - sizeof node, node);
  std::uninitialized_fill_n(list(node, 0).data(), capacity(0), kNoNode);
  std::construct_at(&head(node))->level = level;
  if (level == 0) return node;
  head(node).upper_links = new Link[level * links_];
  std::fill_n(head(node).upper_links, level * links_, kNoNode);
  bytes_ += level * links_ * sizeof(Link);
  return node;
}

void Nodes::erase(NodeId node) {
  bytes_ -= head(node).level * links_ * sizeof(Link);
  delete[] head(node).upper_links;
  Page& page = pages_.back();
  if (const char* const last = page.start + --page.count * stride_; last != start(node)) {
    std::memcpy(start(node), last, stride_);
    address(load<NodeId>(last + stride_ - sizeof node)) = start(node);
  }
  give_number_back(node);
  if (page.count != 0) return;
  bytes_ -= page.bytes;
  ::operator delete(page.start, kPageAlignment);
  pages_.pop_back();
}

std::size_t Nodes::memory_bytes() const {
  return bytes_ + free_numbers_.capacity() * sizeof(NodeId);
}

}  // namespace banyan::vectors
