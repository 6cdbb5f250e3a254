// VectorSet: the value of a key with named vectors, their attributes, and a graph of them.
//
// How it works  The graph is linked by the commands on the set, not by a thread: each calls work().
//               An element that is still waiting for its links is found all the same (graph.h).
//               A *small* set, whose elements could all link to each other, has an empty graph. The
//               node of an element is then its index, and its links are all other elements.
//               A snapshot's *reader* shares the set. It remembers only the elements that have
//               changed since, which are left to the loan (data/encodings/loan.h). It sees the
//               newest links, which are merely a hint.
// Threads       The thread that holds the lock of the entry's partition. A reader may be used by
//               any one thread meanwhile, but only through form(), outline() and look_at().
#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <unordered_map>

#include "base/block_mover.h"
#include "data/encodings/loan.h"
#include "data/vector_sets/form.h"
#include "data/vectors/graph.h"

namespace banyan::vector_sets {

using vectors::NodeId;

inline constexpr unsigned kLevelMax = 16;  // in Redis
inline constexpr std::size_t kDefaultBuildWidth = 200;

// The head of a block in which only `node` ever changes. The three texts follow it.
struct Element {
  NodeId node;
  std::uint32_t vector_size;
  std::size_t name_size, attributes_size;

  Bytes vector() const { return {reinterpret_cast<const char*>(this + 1), vector_size}; }
  Bytes name() const { return {vector().end(), name_size}; }
  Bytes attributes() const { return {name().end(), attributes_size}; }  // empty if there are none
  std::size_t block_size() const {
    return sizeof *this + vector_size + name_size + attributes_size;
  }
};

// The links of a node, by level.
using Lists = std::vector<std::vector<NodeId>>;

class VectorSet {
 public:
  class Moment;

  VectorSet();  // is of no use until another set is assigned to it
  explicit VectorSet(const Form& form);
  VectorSet(VectorSet&& other) noexcept;
  VectorSet& operator=(VectorSet&& other) noexcept;
  ~VectorSet();

  struct Outline {
    std::size_t size = 0, with_attributes = 0;
    std::size_t node_limit = 0;  // all numbers of nodes are lower
  };
  const Form& form() const;
  Outline outline() const;
  std::size_t size() const;
  std::uint64_t additions() const;  // since the set was created or loaded
  const vectors::Graph& graph() const;

  const Element* find(Bytes name) const;
  const Element& at(std::size_t index) const;  // in no order
  // Visits the elements in the order of their names, from `first` on, while `visit` returns true.
  void visit_from(Bytes first, const std::function<bool(const Element&)>& visit) const;
  // Returns null if the node has no element. `lists` may name such nodes too.
  const Element* look_at(NodeId node, Lists* lists = nullptr) const;

  // Adds or replaces an element, whose vector is a stored one. `level` applies to a new node.
  // With it, even a small set has a graph until the next work().
  const Element& put(Bytes name, Bytes vector, Bytes attributes,
                     std::optional<unsigned> level = std::nullopt);
  void remove(const Element& element);
  // Links a few of the waiting elements, and continues to unlink the removed ones. That changes no
  // element, so it is not a write.
  void work(std::size_t width = kDefaultBuildWidth) const;
  // See Graph::add_links() and end_links(). A small set ignores them.
  void add_links(NodeId node, unsigned level, std::span<const NodeId> others);
  void end_links();
  // See Graph::take_links().
  void take_links(const vectors::Linker::SavedLists& lists, std::span<const NodeId> nodes);

  // For data/values/opaque_body.h.
  VectorSet copy() const;
  std::size_t memory_bytes() const;
  std::size_t page_count() const { return past_ == nullptr && core_ != nullptr ? size() : 1; }
  encodings::Loan* loan() const {
    return encodings::Loan::is_on(last_loan_) ? last_loan_.get() : nullptr;
  }
  std::shared_ptr<encodings::Loan> share_with(VectorSet& reader);
  std::uint64_t defragment(BlockMover& mover, std::uint64_t cursor);

 private:
  struct Core;
  struct Past;
  struct Changes;

  bool is_small() const;
  Lists lists_at(NodeId node) const;
  void remember(NodeId node, const Element* element) const;
  void before_change_at(std::size_t index);
  void discard(Element* element);
  void add_node(vectors::Owner owner, std::optional<unsigned> level);
  void drop_graph() const;

  std::shared_ptr<Core> core_;
  std::shared_ptr<Past> past_;  // only in a reader
  std::shared_ptr<encodings::Loan> last_loan_;
};

// The elements of a set as they are when the object is created, for a search in slices. It must be
// kept before the lock of the partition is released. From then on, the set tells it which element
// each changed index had, and it keeps those elements and the set alive. It can then be used on any
// one thread, which holds lock() meanwhile.
class VectorSet::Moment {
 public:
  explicit Moment(const VectorSet& set) : core_(set.core_), size_(set.size()) {}

  std::unique_lock<std::mutex> lock() const;
  void keep();
  bool is_kept() const { return changes_ != nullptr; }

  const Form& form() const;
  std::size_t size() const { return size_; }
  const Element& at(std::size_t index) const;
  // The elements of the changed indexes. Requires: is_kept().
  const std::unordered_map<std::size_t, const Element*>& former() const;

  const vectors::Graph& graph() const;  // the present one
  // Returns the element of a present node, or null if it has none, or one of a changed or new
  // index.
  const Element* unchanged_of(NodeId node) const;

 private:
  std::shared_ptr<Core> core_;
  std::size_t size_;
  std::shared_ptr<Changes> changes_;
};

}  // namespace banyan::vector_sets
