#include "data/vectors/graph.h"

#include <algorithm>

#include "base/check.h"
#include "base/spare_room.h"

namespace banyan::vectors {
namespace {

constexpr std::size_t kNodesOfJob = 32, kNodesOfPiece = 512;
constexpr std::int64_t kTidyingOfJob = 100'000, kTidyingAtOnce = 5000;
constexpr std::size_t kErasedAfterJob = 4096, kErasedAtOnce = 256, kRenewedAfterJob = 8192;
// A sweep reads every list of links, so it begins only when one node in so many is dead.
constexpr std::size_t kNodesForEachDead = 32;

}  // namespace

Graph::Graph(const GraphOptions& options)
    : options_(options), nodes_(options), linker_(nodes_, options.build_width) {}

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
  const std::uint64_t fingerprint = fingerprint_of(vector);
  const NodeId node = nodes_.insert(level.value_or(level_for(fingerprint, options_.links)));
  if (node >= is_linked_.size()) is_linked_.resize(nodes_.limit());
  Nodes::Head& head = nodes_.head(node);
  head.fingerprint = fingerprint;
  head.place = kNotWaiting;
  head.owner.store(owner, std::memory_order_relaxed);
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
  if (is_linked_[node]) return dead_.push_back(node);
  // Erasing moves another node, which a job might be using.
  has_job_.load() ? loose_.push_back(node) : nodes_.erase(node);
}

void Graph::clear() {
  CHECK(!has_job_.load() && saved_ == nullptr);
  linker_.forget_all();
  for (NodeId node = nodes_.limit(); node-- > 0;)
    if (nodes_.contains(node)) nodes_.erase(node);
  for (std::vector<NodeId>* const list : {&waiting_, &dead_, &loose_})
    *list = std::vector<NodeId>();
  is_linked_ = std::vector<bool>();
  live_ = linked_ = doomed_ = 0;
  renewal_ = Renewal::none;
}

void Graph::mark_linked(NodeId node) {
  linked_ += is_linked_[node] ? 0U : 1U;
  is_linked_[node] = true;
}

std::size_t Graph::memory_bytes() const {
  return nodes_.memory_bytes() + waiting_.capacity() * sizeof(NodeId);
}

std::size_t Graph::passing_bytes() const {
  const std::size_t nodes = loose_.size() + doomed_ + (is_sweep_due() ? dead_.size() : 0);
  const std::size_t lists = waiting_.capacity() + batch_.capacity();
  return nodes * nodes_.bytes_of_node() + loaded_bytes_ + lists * sizeof(NodeId);
}

unsigned Graph::top_level() const {
  const NodeId entry = linker_.entry.load();
  return entry == kNoNode ? 0 : nodes_.head(entry).level;
}

std::optional<std::vector<Neighbour>> Graph::search(const Target& target, Breadth breadth,
                                                    const Admit& admit, std::size_t budget) const {
  std::vector<Neighbour> found;
  std::size_t width = breadth.width;
  if (const NodeId first = entry(); first != kNoNode) {
    Walk walk(nodes_, target);
    walk.begin(first, breadth, admit);
    if (!walk.advance(budget)) return std::nullopt;
    found = walk.found();
    width = walk.width();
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
  if (nodes_.limit() != 0 || !saved->suits(options_)) return;
  loaded_pieces_ = saved->pieces();
  loaded_bytes_ = saved->memory_bytes();
  saved_ = std::move(saved);
  is_loading_ = true;
}

// A replica often saves right after it has loaded. Until the links are in place, it therefore saves
// the pieces that it has received.
std::string Graph::save_piece(Saving& saving) const {
  if (saving.next == 0) saving.borrowed = loaded_pieces_;
  if (saving.borrowed != nullptr)
    return saving.next < saving.borrowed->size() ? (*saving.borrowed)[saving.next++] : "";
  if (renewal_ == Renewal::unlinking) return "";
  std::vector<NodeId> some;
  for (; saving.next < is_linked_.size() && some.size() < kNodesOfPiece; ++saving.next)
    if (const auto node = static_cast<NodeId>(saving.next);
        is_linked_[node] && nodes_.is_live(node))
      some.push_back(node);
  return some.empty() ? "" : SavedGraph::make_piece(nodes_, some);
}

void Graph::take_results(std::size_t erased_max) {
  batch_ = std::vector<NodeId>();
  loaded_pieces_ = nullptr;
  loaded_bytes_ = 0;
  for (const NodeId node : std::exchange(weak_, {}))
    if (nodes_.is_live(node)) let_wait(node);
  for (const NodeId node : linker_.take_swept()) {
    linker_.forget(node);
    is_linked_[node] = false;
    --linked_;
    --doomed_;
    loose_.push_back(node);
  }
  for (; !loose_.empty() && erased_max > 0; loose_.pop_back(), --erased_max)
    nodes_.erase(loose_.back());
  if (loose_.empty()) loose_ = std::vector<NodeId>();
}

// Searches need the links until all live nodes wait. Afterwards nothing reads them.
void Graph::start_anew(std::size_t visits) {
  for (; renewal_ == Renewal::waiting && visits > 0; --visits) {
    if (const NodeId node = next_renewed_++; node < is_linked_.size()) {
      if (is_linked_[node] && nodes_.is_live(node)) let_wait(node);
      continue;
    }
    renewal_ = Renewal::unlinking;
    next_renewed_ = 0;
    doomed_ += std::exchange(dead_, {}).size();
    linker_.forget_all();
  }
  for (; renewal_ == Renewal::unlinking && visits > 0; --visits) {
    const NodeId node = next_renewed_++;
    if (node >= is_linked_.size()) {
      renewal_ = Renewal::none;
      dead_ = std::vector<NodeId>();
      linked_ = doomed_ = 0;
    } else if (is_linked_[node]) {
      is_linked_[node] = false;
      nodes_.head(node).incoming = 0;
      for (unsigned level = 0; level <= nodes_.head(node).level; ++level)
        std::ranges::fill(nodes_.list(node, level), kNoNode);
      if (nodes_.is_live(node)) continue;
      loose_.push_back(node);
      doomed_ -= std::min<std::size_t>(doomed_, 1);
    }
  }
}

bool Graph::is_sweep_due() const {
  return !dead_.empty() && dead_.size() * kNodesForEachDead >= linked_ - doomed_;
}

// Returns false if there is nothing to do.
bool Graph::choose_work(std::size_t count, std::size_t visits) {
  if (renewal_ == Renewal::none && 2 * (dead_.size() + doomed_) > linked_) {
    renewal_ = Renewal::waiting;
    next_renewed_ = 0;
  }
  start_anew(visits);
  if (renewal_ != Renewal::none) return true;
  if (!linker_.is_tidying() && is_sweep_due()) {
    doomed_ = dead_.size();
    linker_.begin_sweep(std::exchange(dead_, {}));
  }
  while (!waiting_.empty() && batch_.size() < count) {
    batch_.push_back(waiting_.back());
    stop_waiting(batch_.back());
    mark_linked(batch_.back());
  }
  if (waiting_.empty()) waiting_ = std::vector<NodeId>();
  return !batch_.empty() || linker_.is_tidying() || !loose_.empty();
}

void Graph::tidy_and_link(std::int64_t work_of_tidying) {
  linker_.tidy(work_of_tidying);
  for (const NodeId node : batch_) linker_.link(node);
}

Graph::Job Graph::next_job() {
  if (is_loading_ || has_job_.load()) return {};
  if (saved_ == nullptr) {
    take_results(kErasedAfterJob);
    if (!choose_work(kNodesOfJob, kRenewedAfterJob)) return {};
  }
  for (const NodeId node : batch_) linker_.know(node);
  has_job_.store(true);
  return [self = shared_from_this()] { self->run_job(); };
}

void Graph::run_job() {
  if (const std::shared_ptr<SavedGraph> saved = std::exchange(saved_, nullptr)) {
    weak_ = linker_.restore([&](const auto& visit) { saved->for_each_list(nodes_, visit); });
    linker_.add_unreached(weak_);
  } else {
    tidy_and_link(kTidyingOfJob);
  }
  has_job_.store(false);
}

void Graph::work_now(std::size_t count, std::size_t width) {
  if (!choose_work(count, SIZE_MAX)) return;
  for (const NodeId node : batch_) linker_.know(node);
  linker_.width = width;
  tidy_and_link(kTidyingAtOnce);
  linker_.free_buffers();
  take_results(kErasedAtOnce);
}

void Graph::add_links(NodeId node, unsigned level, std::span<const NodeId> others) {
  const auto count_as_linked = [this](NodeId each) {
    if (is_linked_[each]) return;
    stop_waiting(each);
    mark_linked(each);
    linker_.know(each);
  };
  if (level > nodes_.head(node).level) return;
  for (const NodeId other : others) prefetch_line(&nodes_.head(other));
  for (const NodeId other : others) {
    if (other == node || level > nodes_.head(other).level) continue;
    count_as_linked(node);
    count_as_linked(other);
    linker_.restore_link(node, level, other);
  }
}

void Graph::end_links() {
  if (waiting_.empty()) waiting_ = std::vector<NodeId>();
  linker_.end_restoring();
}

void Graph::take_links(const Linker::SavedLists& lists, std::span<const NodeId> nodes) {
  for (const NodeId node : nodes) {
    stop_waiting(node);
    mark_linked(node);
    linker_.know(node);
  }
  if (2 * waiting_.size() <= waiting_.capacity()) free_spare_room(waiting_);
  for (const NodeId node : linker_.restore(lists)) let_wait(node);
}

}  // namespace banyan::vectors
