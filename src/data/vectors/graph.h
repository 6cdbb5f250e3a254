// Graph: the codes of a set of vectors, and the links by which the nearest ones are found.
//
// How it works  A new node *waits* in a list that every search compares in full, until a job has
//               linked it. A removed node that has links is *dead*. Searches still pass through it,
//               until a sweep (linker.h) has removed the links to it. It is then *loose*, and is
//               erased between two jobs. If more nodes are dead than live, the graph *starts anew*:
//               the live ones wait again, and then all links are removed, some nodes at a time.
// Invariants    Every live node is linked, or waits, or belongs to the present job. No link leads
//               to a node that has been erased, except from a loose one.
// Threads       The owner calls the functions that are not const under an exclusive lock, and the
//               others under a shared one. A job runs on any thread without that lock.
#pragma once

#include <memory>
#include <optional>

#include "data/vectors/linker.h"

namespace banyan::vectors {

// If it gives out jobs, it must be owned by a shared_ptr, because a job keeps it alive.
class Graph : public std::enable_shared_from_this<Graph> {
 public:
  explicit Graph(const GraphOptions& options);

  NodeId add(Bytes vector, Owner owner, std::optional<unsigned> level = std::nullopt);
  void remove(NodeId node);
  void clear();  // requires: no job is running
  const Nodes& nodes() const { return nodes_; }
  bool has_links() const { return options_.links != 0; }
  std::size_t size() const { return live_; }
  // The nodes that a search compares one by one. Without links, these are all.
  std::size_t unlinked() const { return has_links() ? waiting_.size() + batch_.size() : live_; }
  std::size_t memory_bytes() const;
  // The memory that the coming jobs will free even if nothing more is removed: that of dead nodes
  // whose sweep is due, and that of the saved graph.
  std::size_t passing_bytes() const;
  unsigned top_level() const;

  // Returns the nearest nodes that are admitted, in no order. The result is nullopt if the walk
  // would take more than `budget` estimates. Requires: the graph has links.
  std::optional<std::vector<Neighbour>> search(const Target& target, Breadth breadth,
                                               const Admit& admit, std::size_t budget) const;
  // For an owner that takes no jobs, and walks the graph itself.
  NodeId entry() const { return linker_.entry.load(); }  // kNoNode if nothing is linked
  const std::vector<NodeId>& waiting() const { return waiting_; }

  // Returns the next job, which takes some milliseconds. The result is empty if there is nothing to
  // do, or if the previous job has not run yet.
  using Job = std::function<void()>;
  Job next_job();
  // These two are for an owner that takes no jobs. The first links up to `count` nodes, the newest
  // first, and tidies a little. The second requires that the nodes have never been linked. It can
  // be called for some nodes at a time, if work_now() is not called before the last ones.
  void work_now(std::size_t count, std::size_t width);
  void take_links(const Linker::SavedLists& lists, std::span<const NodeId> nodes);

  // These are for such an owner too, if it learns the links of another graph a few at a time. The
  // nodes must be live. Links for which a list has no room, or a node no level, are left out.
  void add_links(NodeId node, unsigned level, std::span<const NodeId> others);
  void end_links();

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

  void let_wait(NodeId node);
  void stop_waiting(NodeId node);
  void mark_linked(NodeId node);
  void take_results(std::size_t erased_max);
  void start_anew(std::size_t visits);
  bool is_sweep_due() const;
  bool choose_work(std::size_t count, std::size_t visits);
  void tidy_and_link(std::int64_t work_of_tidying);
  void run_job();

  const GraphOptions options_;
  Nodes nodes_;
  std::size_t live_ = 0;

  std::vector<NodeId> waiting_, dead_;
  std::size_t doomed_ = 0;       // the dead nodes that the linker is sweeping
  std::vector<NodeId> loose_;    // removed nodes to which no link leads, and which can be erased
  std::vector<bool> is_linked_;  // whether links may lead to the node
  std::size_t linked_ = 0;
  enum class Renewal : std::uint8_t { none, waiting, unlinking };
  Renewal renewal_ = Renewal::none;
  NodeId next_renewed_ = 0;
  std::shared_ptr<const SavedGraph::Pieces> loaded_pieces_;
  std::size_t loaded_bytes_ = 0;
  bool is_loading_ = false;

  // While a job runs, the owner reads only `batch_` and the linker's entry of these members.
  std::atomic<bool> has_job_ = false;
  Linker linker_;
  std::vector<NodeId> batch_, weak_;
  std::shared_ptr<SavedGraph> saved_;
};

}  // namespace banyan::vectors
