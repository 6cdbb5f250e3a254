// Graph: the codes of a set of vectors, and the links by which the nearest ones are found.
//
// How it works  A new node *waits* in a list that every search compares in full, until a job has
//               linked it. A removed node that has links is *dead*. Searches still pass through it,
//               until a sweep (linker.h) has removed the links to it. If more nodes are dead than
//               live, they are freed at once, and the live ones wait again.
// Invariants    Every live node is linked, or waits, or belongs to the present job. No link leads
//               to a node that has been freed.
// Threads       The owner calls the functions that are not const under an exclusive lock, and the
//               others under a shared one. A job runs on any thread without that lock.
#pragma once

#include <memory>
#include <optional>
#include <set>

#include "data/vectors/linker.h"

namespace banyan::vectors {

// If it gives out jobs, it must be owned by a shared_ptr, because a job keeps it alive.
class Graph : public std::enable_shared_from_this<Graph> {
 public:
  explicit Graph(const GraphOptions& options);
  ~Graph();
  Graph(const Graph&) = delete;
  Graph& operator=(const Graph&) = delete;

  NodeId add(Bytes vector, Owner owner, std::optional<unsigned> level = std::nullopt);
  void remove(NodeId node);
  const Nodes& nodes() const { return nodes_; }
  bool has_links() const { return options_.links != 0; }
  std::size_t size() const { return live_; }
  // The nodes that a search compares one by one. Without links, these are all.
  std::size_t unlinked() const { return has_links() ? waiting_.size() + batch_.size() : live_; }
  std::size_t memory_bytes() const;
  unsigned top_level() const;

  // Returns the `width` nearest nodes that are admitted, or fewer, in no order. The result is
  // nullopt if the walk would take more than `budget` estimates. Requires: the graph has links.
  std::optional<std::vector<Neighbour>> search(const Target& target, std::size_t width,
                                               const Admit& admit, std::size_t budget) const;

  // Returns the next job, which takes some milliseconds. The result is empty if there is nothing to
  // do, or if the previous job has not run yet.
  using Job = std::function<void()>;
  Job next_job();
  // These two are for an owner that takes no jobs. The first links up to `count` nodes, the newest
  // first, and sweeps a little. The second requires that the nodes have never been linked.
  void work_now(std::size_t count, std::size_t width);
  void take_links(const Linker::SavedLists& lists, std::vector<NodeId> nodes);

  // Nodes that are added between these two calls take their links from the saved graph. The first
  // call does nothing unless the graph is empty.
  void begin_loading(std::shared_ptr<SavedGraph> saved);
  void end_loading() { is_loading_ = false; }
  // The progress of saving, between whose pieces the graph may change.
  struct Saving {
    std::size_t next = 0;
    std::shared_ptr<const SavedGraph::Pieces> borrowed = {};
  };
  // Returns an empty string after the last piece.
  std::string save_piece(Saving& saving) const;

 private:
  static constexpr std::uint32_t kNotWaiting = ~std::uint32_t{0};

  NodeId allocate();
  void release(NodeId node);
  void clear_links(NodeId node);
  void let_wait(NodeId node);
  void stop_waiting(NodeId node);
  void mark_linked(NodeId node);
  void take_results();
  void start_anew();
  bool choose_work(std::size_t count);
  void inform_linker();
  void link_and_sweep(std::int64_t work_of_sweep);
  void run_job();

  const GraphOptions options_;
  Nodes nodes_;
  std::vector<std::vector<std::uint16_t>> free_slots_;  // by page
  std::set<std::size_t> pages_with_room_;               // these include the absent ones
  std::size_t live_ = 0, upper_links_ = 0, page_count_ = 0;

  std::vector<NodeId> waiting_, dead_;
  std::vector<bool> is_linked_;  // whether links may lead to the node
  std::size_t linked_ = 0;
  std::shared_ptr<const SavedGraph::Pieces> loaded_pieces_;
  bool is_loading_ = false, has_new_pages_ = false;

  // While a job runs, the owner reads only `batch_` and the linker's entry of these members.
  std::atomic<bool> has_job_ = false;
  Linker linker_;
  std::vector<NodeId> batch_, doomed_, weak_;
  NodeId sweep_at_ = kNoNode;
  std::shared_ptr<SavedGraph> saved_;
};

}  // namespace banyan::vectors
