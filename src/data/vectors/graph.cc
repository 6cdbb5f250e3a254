#include "data/vectors/graph.h"

#include <algorithm>

#include "base/check.h"
#include "base/spare_room.h"

namespace banyan::vectors {
namespace {

constexpr std::size_t kNodesOfJob = 32, kNodesOfPiece = 512;
constexpr std::int64_t kSweepOfJob = 100'000, kSweepAtOnce = 5000;
// A sweep reads every list of links, so it begins only when one node in so many is dead.
constexpr std::size_t kNodesForEachDead = 32;
constexpr std::align_val_t kPageAlignment{64};

}  // namespace

Graph::Graph(const GraphOptions& options) : options_(options), nodes_(options), linker_(options) {}

Graph::~Graph() {
  for (std::size_t page = 0; page < nodes_.pages.size(); ++page) {
    if (nodes_.pages[page] == nullptr) continue;
    for (std::size_t slot = 0; slot < nodes_.slots_of_page(); ++slot)
      delete[] nodes_.head(static_cast<NodeId>(nodes_.first_of(page) + slot)).upper_links;
    ::operator delete(nodes_.pages[page], kPageAlignment);
  }
}

// The lowest page with room is used, so that the higher ones can become empty.
NodeId Graph::allocate() {
  if (pages_with_room_.empty()) {
    pages_with_room_.insert(nodes_.pages.size());
    nodes_.pages.push_back(nullptr);
    free_slots_.emplace_back();
    CHECK(nodes_.first_of(nodes_.pages.size()) < kNoNode);
    is_linked_.resize(nodes_.first_of(nodes_.pages.size()));
  }
  const std::size_t page = *pages_with_room_.begin();
  std::vector<std::uint16_t>& slots = free_slots_[page];
  if (nodes_.pages[page] == nullptr) {
    nodes_.pages[page] = static_cast<char*>(::operator new(nodes_.page_bytes(), kPageAlignment));
    ++page_count_;
    has_new_pages_ = true;
    for (std::size_t slot = nodes_.slots_of_page(); slot-- > 0;) {
      const auto node = static_cast<NodeId>(nodes_.first_of(page) + slot);
      std::uninitialized_default_construct_n(nodes_.list(node, 0).data(), nodes_.capacity(0));
      std::construct_at(&nodes_.head(node));
      slots.push_back(static_cast<std::uint16_t>(slot));
    }
  }
  const auto node = static_cast<NodeId>(nodes_.first_of(page) + slots.back());
  slots.pop_back();
  if (slots.empty()) {
    slots = std::vector<std::uint16_t>();
    pages_with_room_.erase(page);
  }
  return node;
}

void Graph::release(NodeId node) {
  Nodes::Head& head = nodes_.head(node);
  upper_links_ -= head.level * nodes_.capacity(1);
  delete[] std::exchange(head.upper_links, nullptr);
  linked_ -= is_linked_[node] ? 1U : 0U;
  is_linked_[node] = false;
  const std::size_t page = nodes_.page_of(node);
  free_slots_[page].push_back(static_cast<std::uint16_t>(nodes_.slot_of(node)));
  pages_with_room_.insert(page);
  if (free_slots_[page].size() < nodes_.slots_of_page()) return;
  free_slots_[page] = std::vector<std::uint16_t>();
  ::operator delete(std::exchange(nodes_.pages[page], nullptr), kPageAlignment);
  --page_count_;
}

void Graph::clear_links(NodeId node) {
  nodes_.head(node).incoming = 0;
  for (unsigned level = 0; level <= nodes_.head(node).level; ++level)
    for (Link& link : nodes_.list(node, level)) link.store(kNoNode, std::memory_order_relaxed);
}

void Graph::let_wait(NodeId node) {
  if (nodes_.head(node).place != kNotWaiting) return;
  nodes_.head(node).place = static_cast<std::uint32_t>(waiting_.size());
  waiting_.push_back(node);
}

void Graph::stop_waiting(NodeId node) {
  const std::uint32_t place = nodes_.head(node).place;
  if (place == kNotWaiting) return;
  nodes_.head(waiting_.back()).place = place;
  nodes_.head(node).place = kNotWaiting;
  waiting_[place] = waiting_.back();
  waiting_.pop_back();
}

NodeId Graph::add(Bytes vector, Owner owner, std::optional<unsigned> level) {
  const NodeId node = allocate();
  Nodes::Head& head = nodes_.head(node);
  head.fingerprint = fingerprint_of(vector);
  head.level = level.value_or(level_for(head.fingerprint, options_.links));
  head.place = kNotWaiting;
  head.owner.store(owner, std::memory_order_relaxed);
  if (head.level != 0) head.upper_links = new Link[head.level * nodes_.capacity(1)];
  upper_links_ += head.level * nodes_.capacity(1);
  clear_links(node);
  nodes_.coder().encode(vector, nodes_.code(node));
  ++live_;
  if (is_loading_ && saved_->claim(head.fingerprint, node)) {
    mark_linked(node);
    batch_.push_back(node);
  } else if (has_links()) {
    let_wait(node);
  }
  return node;
}

void Graph::remove(NodeId node) {
  CHECK(nodes_.is_live(node));
  nodes_.head(node).owner.store(kNoOwner, std::memory_order_relaxed);
  --live_;
  stop_waiting(node);
  is_linked_[node] ? dead_.push_back(node) : release(node);
}

void Graph::mark_linked(NodeId node) {
  linked_ += is_linked_[node] ? 0U : 1U;
  is_linked_[node] = true;
}

std::size_t Graph::memory_bytes() const {
  return page_count_ * nodes_.page_bytes() + upper_links_ * sizeof(Link) +
         waiting_.capacity() * sizeof(NodeId);
}

unsigned Graph::top_level() const {
  const NodeId entry = linker_.entry.load();
  return entry == kNoNode ? 0 : nodes_.head(entry).level;
}

std::optional<std::vector<Neighbour>> Graph::search(const Target& target, std::size_t width,
                                                    const Admit& admit, std::size_t budget) const {
  std::vector<Neighbour> found;
  found.reserve(std::min(width, live_));
  if (const NodeId entry = linker_.entry.load(); entry != kNoNode) {
    Walk walk(nodes_, target, budget);
    if (!walk.search(walk.descend(entry, 0), 0, width, admit, found)) return std::nullopt;
  }
  if (unlinked() == 0) return found;
  for (const std::vector<NodeId>* const list : {&waiting_, &batch_})
    for (const NodeId node : *list)
      if (nodes_.is_live(node) && (!admit || admit(node)))
        found.push_back({nodes_.coder().estimate(target, nodes_.code(node)), node});
  // The walk may have found a node of the job too.
  const auto key = [](const Neighbour& each) { return std::pair(each.estimate, each.node); };
  const std::size_t kept = std::min(found.size(), 2 * width);
  std::ranges::partial_sort(found, found.begin() + static_cast<std::ptrdiff_t>(kept), {}, key);
  found.resize(kept);
  found.erase(std::ranges::unique(found, {}, key).begin(), found.end());
  found.resize(std::min(found.size(), width));
  return found;
}

void Graph::begin_loading(std::shared_ptr<SavedGraph> saved) {
  if (page_count_ != 0 || !saved->suits(options_)) return;
  loaded_pieces_ = saved->pieces();
  saved_ = std::move(saved);
  is_loading_ = true;
}

// A replica often saves right after it has loaded. Until the links are in place, it therefore saves
// the pieces that it has received.
std::string Graph::save_piece(Saving& saving) const {
  if (saving.next == 0) saving.borrowed = loaded_pieces_;
  if (saving.borrowed != nullptr)
    return saving.next < saving.borrowed->size() ? (*saving.borrowed)[saving.next++] : "";
  std::vector<NodeId> some;
  for (; saving.next < is_linked_.size() && some.size() < kNodesOfPiece; ++saving.next)
    if (const auto node = static_cast<NodeId>(saving.next);
        is_linked_[node] && nodes_.is_live(node))
      some.push_back(node);
  return some.empty() ? "" : SavedGraph::make_piece(nodes_, some);
}

void Graph::take_results() {
  batch_ = std::vector<NodeId>();
  loaded_pieces_ = nullptr;
  for (const NodeId node : std::exchange(weak_, {}))
    if (nodes_.is_live(node)) let_wait(node);
  if (sweep_at_ != kNoNode) return;
  for (const NodeId node : std::exchange(doomed_, {})) {
    linker_.is_linked[node] = linker_.is_doomed[node] = false;
    release(node);
  }
}

void Graph::start_anew() {
  for (NodeId node = 0; node < is_linked_.size(); ++node) {
    if (!is_linked_[node]) continue;
    if (!nodes_.is_live(node)) {
      release(node);
      continue;
    }
    is_linked_[node] = false;
    --linked_;
    clear_links(node);
    let_wait(node);
  }
  dead_ = std::vector<NodeId>();
  doomed_ = std::vector<NodeId>();
  sweep_at_ = kNoNode;
  linker_.entry.store(kNoNode);
  linker_.is_linked.clear();
  linker_.is_doomed.clear();
}

// Returns false if there is nothing to do.
bool Graph::choose_work(std::size_t count) {
  if (2 * (dead_.size() + doomed_.size()) > linked_) start_anew();
  if (doomed_.empty() && !dead_.empty() && dead_.size() * kNodesForEachDead >= linked_) {
    doomed_ = std::exchange(dead_, {});
    for (const NodeId node : doomed_) linker_.is_doomed[node] = true;
    sweep_at_ = 0;
  }
  while (!waiting_.empty() && batch_.size() < count) {
    batch_.push_back(waiting_.back());
    stop_waiting(batch_.back());
    mark_linked(batch_.back());
  }
  if (waiting_.empty()) waiting_ = std::vector<NodeId>();
  return !batch_.empty() || sweep_at_ != kNoNode;
}

void Graph::inform_linker() {
  if (std::exchange(has_new_pages_, false)) linker_.nodes.pages = nodes_.pages;
  linker_.is_linked.resize(is_linked_.size());
  linker_.is_doomed.resize(is_linked_.size());
  for (const NodeId node : batch_) linker_.is_linked[node] = true;
}

void Graph::link_and_sweep(std::int64_t work_of_sweep) {
  if (sweep_at_ != kNoNode) sweep_at_ = linker_.sweep(sweep_at_, work_of_sweep);
  for (const NodeId node : batch_) linker_.link(node);
}

Graph::Job Graph::next_job() {
  if (is_loading_ || has_job_.load()) return {};
  if (saved_ == nullptr) {
    take_results();
    if (!choose_work(kNodesOfJob)) return {};
  }
  inform_linker();
  has_job_.store(true);
  return [self = shared_from_this()] { self->run_job(); };
}

void Graph::run_job() {
  if (const std::shared_ptr<SavedGraph> saved = std::exchange(saved_, nullptr))
    weak_ = linker_.restore([&](const auto& visit) { saved->for_each_list(linker_.nodes, visit); },
                            batch_);
  else
    link_and_sweep(kSweepOfJob);
  has_job_.store(false);
}

void Graph::work_now(std::size_t count, std::size_t width) {
  if (!choose_work(count)) return;
  inform_linker();
  linker_.width = width;
  link_and_sweep(kSweepAtOnce);
  linker_.free_buffers();
  take_results();
}

void Graph::take_links(const Linker::SavedLists& lists, std::vector<NodeId> nodes) {
  batch_ = std::move(nodes);
  for (const NodeId node : batch_) {
    stop_waiting(node);
    mark_linked(node);
  }
  free_spare_room(waiting_);
  inform_linker();
  weak_ = linker_.restore(lists, batch_);
  take_results();
}

}  // namespace banyan::vectors
