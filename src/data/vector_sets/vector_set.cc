#include "data/vector_sets/vector_set.h"

#include <deque>
#include <set>

#include "base/check.h"

namespace banyan::vector_sets {
namespace {

constexpr std::size_t kLinkedAtOnce = 4;

// Beyond this size, the links of all elements to each other would make files too long.
std::size_t small_size_max(const Form& form) { return 2 * std::min(form.links, kDefaultLinks) + 1; }

Element* make_element(Bytes name, Bytes vector, Bytes attributes) {
  const Element head{vectors::kNoNode, static_cast<std::uint32_t>(vector.size()), name.size(),
                     attributes.size()};
  void* const memory = std::malloc(head.block_size());
  require_memory(memory, head.block_size());
  char* to = static_cast<char*>(memory) + sizeof head;
  for (const Bytes text : {vector, name, attributes}) to = std::ranges::copy(text, to).out;
  return new (memory) Element(head);
}

// The block may be exchanged for another with the same name.
struct Named {
  mutable Element* element;
  friend bool operator<(const Named& a, const Named& b) { return a < b.element->name(); }
  friend bool operator<(const Named& a, Bytes b) { return a.element->name() < b; }
  friend bool operator<(Bytes a, const Named& b) { return a < b.element->name(); }
};

}  // namespace

struct VectorSet::Past {
  struct Former {
    const Element* element;  // null if the node had none
    Lists lists;
  };
  Outline outline;
  std::unordered_map<NodeId, Former> changed = {};
};

struct VectorSet::Changes {
  std::size_t size;  // at that moment
  std::unordered_map<std::size_t, const Element*> former = {};
  std::deque<std::shared_ptr<Element>> discarded = {};
};

struct VectorSet::Core {
  explicit Core(const Form& given)
      : form(given),
        graph({.space = form.space(), .links = form.links, .build_width = kDefaultBuildWidth}) {}
  ~Core() {
    for (Element* const element : elements) std::free(element);
  }

  const Form form;
  vectors::Graph graph;
  bool has_graph = false;
  std::deque<Element*> elements;  // by the owner of their node
  std::set<Named, std::less<>> by_name;
  std::size_t with_attributes = 0, element_bytes = 0;
  std::uint64_t additions = 0;
  std::vector<std::weak_ptr<Past>> pasts;
  std::vector<std::weak_ptr<Changes>> moments;
  std::mutex mutex;  // keeps readers out while anything changes
};

VectorSet::VectorSet() = default;
VectorSet::VectorSet(const Form& form) : core_(std::make_shared<Core>(form)) {}
VectorSet::VectorSet(VectorSet&& other) noexcept = default;
VectorSet& VectorSet::operator=(VectorSet&& other) noexcept = default;
VectorSet::~VectorSet() = default;

const Form& VectorSet::form() const { return core_->form; }
std::size_t VectorSet::size() const { return core_->elements.size(); }
std::uint64_t VectorSet::additions() const { return core_->additions; }
const vectors::Graph& VectorSet::graph() const { return core_->graph; }
const Element& VectorSet::at(std::size_t index) const { return *core_->elements[index]; }

VectorSet::Outline VectorSet::outline() const {
  if (past_ != nullptr) return past_->outline;
  return {size(), core_->with_attributes, core_->has_graph ? graph().nodes().limit() : size()};
}

const Element* VectorSet::find(Bytes name) const {
  const auto found = core_->by_name.find(name);
  return found == core_->by_name.end() ? nullptr : found->element;
}

void VectorSet::visit_from(Bytes first, const std::function<bool(const Element&)>& visit) const {
  auto each = core_->by_name.lower_bound(first);
  while (each != core_->by_name.end() && visit(*each->element)) ++each;
}

bool VectorSet::is_small() const { return size() <= small_size_max(form()); }

Lists VectorSet::lists_at(NodeId node) const {
  if (!core_->has_graph) {
    Lists lists(1);
    for (NodeId other = 0; other < size(); ++other)
      if (other != node) lists[0].push_back(other);
    return lists;
  }
  const vectors::Nodes& nodes = graph().nodes();
  Lists lists(nodes.head(node).level + 1);
  for (unsigned level = 0; level < lists.size(); ++level)
    nodes.for_each_link(node, level, [&](NodeId other) { lists[level].push_back(other); });
  return lists;
}

const Element* VectorSet::look_at(NodeId node, Lists* lists) const {
  const std::lock_guard lock(core_->mutex);
  if (past_ != nullptr)
    if (const auto found = past_->changed.find(node); found != past_->changed.end()) {
      if (lists != nullptr) *lists = found->second.lists;
      return found->second.element;
    }
  const vectors::Nodes& nodes = graph().nodes();
  if (core_->has_graph ? !nodes.contains(node) || !nodes.is_live(node) : node >= size())
    return nullptr;
  if (lists != nullptr) *lists = lists_at(node);
  return &at(core_->has_graph ? nodes.owner(node) : node);
}

// Only the first change of a node matters to a reader.
void VectorSet::remember(NodeId node, const Element* element) const {
  if (loan() == nullptr) return core_->pasts.clear();
  for (const std::weak_ptr<Past>& each : core_->pasts)
    if (const std::shared_ptr<Past> past = each.lock(); past && !past->changed.contains(node)) {
      past->changed[node] = {element, element ? lists_at(node) : Lists()};
      constexpr std::size_t kBytesOfRecord = 96;
      loan()->keep_value([] {}, kBytesOfRecord + (element ? 8 * form().links : 0));
    }
}

void VectorSet::before_change_at(std::size_t index) {
  std::erase_if(core_->moments, [](const std::weak_ptr<Changes>& each) { return each.expired(); });
  for (const std::weak_ptr<Changes>& each : core_->moments)
    if (const auto changes = each.lock(); changes && index < std::min(changes->size, size()))
      changes->former.try_emplace(index, &at(index));
}

void VectorSet::discard(Element* element) {
  const std::size_t bytes = element->block_size();
  core_->with_attributes -= element->attributes().empty() ? 0U : 1U;
  core_->element_bytes -= encodings::allocation_class(bytes);
  if (core_->moments.empty())
    return loan() != nullptr ? loan()->keep(element, bytes) : std::free(element);
  const std::shared_ptr<Element> shared(element, [](Element* block) { std::free(block); });
  for (const std::weak_ptr<Changes>& each : core_->moments)
    if (const std::shared_ptr<Changes> changes = each.lock()) changes->discarded.push_back(shared);
  if (loan() != nullptr) loan()->keep_value([shared] {}, bytes);
}

void VectorSet::add_node(vectors::Owner owner, std::optional<unsigned> level) {
  Element& element = *core_->elements[owner];
  // Equal vectors get different levels, because the name counts too.
  const std::uint64_t hash =
      vectors::fingerprint_of(element.vector()) ^ vectors::fingerprint_of(element.name());
  element.node =
      core_->graph.add(form().in_space(element.vector()), owner,
                       std::min(level.value_or(vectors::level_for(hash, form().links)), kLevelMax));
}

void VectorSet::drop_graph() const {
  for (const Element* const element : core_->elements) remember(element->node, element);
  for (NodeId node = 0; node < size(); ++node) {
    remember(node, nullptr);
    core_->elements[node]->node = node;
  }
  core_->graph.clear();
  core_->has_graph = false;
}

const Element& VectorSet::put(Bytes name, Bytes vector, Bytes attributes,
                              std::optional<unsigned> level) {
  CHECK(past_ == nullptr && vector.size() == form().stored_bytes());
  Core& core = *core_;
  Element* const made = make_element(name, vector, attributes);
  const std::lock_guard lock(core.mutex);
  core.with_attributes += attributes.empty() ? 0U : 1U;
  core.element_bytes += encodings::allocation_class(made->block_size());
  const auto [place, is_new] = core.by_name.insert({made});
  if (!core.has_graph && (level || core.by_name.size() > small_size_max(form()))) {
    // An empty graph gives out its numbers in order, so each element keeps its node.
    for (vectors::Owner owner = 0; owner < size(); ++owner) add_node(owner, std::nullopt);
    core.has_graph = true;
  }
  Element* const old = is_new ? nullptr : std::exchange(place->element, made);
  const auto owner = is_new           ? static_cast<vectors::Owner>(size())
                     : core.has_graph ? graph().nodes().owner(old->node)
                                      : old->node;
  before_change_at(owner);
  (is_new ? core.elements.emplace_back() : core.elements[owner]) = made;
  if (old != nullptr) {
    remember(old->node, old);
    if (components_of(old->vector()) == components_of(made->vector()))
      made->node = old->node;
    else if (core.has_graph)
      core.graph.remove(old->node);
    discard(old);
  }
  if (made->node == vectors::kNoNode) {
    core.has_graph ? add_node(owner, level) : void(made->node = owner);
    remember(made->node, nullptr);
    ++core.additions;
  }
  return *made;
}

// The last element takes the index of the removed one.
void VectorSet::remove(const Element& element) {
  Core& core = *core_;
  const std::lock_guard lock(core.mutex);
  const NodeId node = element.node;
  const vectors::Owner owner = core.has_graph ? graph().nodes().owner(node) : node;
  Element* const last = core.elements.back();
  remember(node, &element);
  before_change_at(owner);
  before_change_at(size() - 1);
  if (core.has_graph) {
    graph().nodes().head(last->node).owner.store(owner, std::memory_order_relaxed);
    core.graph.remove(node);
  } else {
    remember(last->node, last);
    last->node = owner;
  }
  Element* const block = std::exchange(core.elements[owner], last);
  core.elements.pop_back();
  core.by_name.erase({block});
  discard(block);
}

// A set that has just outgrown the small size links all its elements at once.
void VectorSet::work(std::size_t width) const {
  if (!core_->has_graph) return;
  const std::lock_guard lock(core_->mutex);
  if (is_small()) return drop_graph();
  core_->graph.work_now(size() == small_size_max(form()) + 1 ? size() : kLinkedAtOnce, width);
}

void VectorSet::add_links(NodeId node, unsigned level, std::span<const NodeId> others) {
  const std::lock_guard lock(core_->mutex);
  if (core_->has_graph) core_->graph.add_links(node, level, others);
}

void VectorSet::end_links() {
  const std::lock_guard lock(core_->mutex);
  if (core_->has_graph) core_->graph.end_links();
}

void VectorSet::take_links(const vectors::Linker::SavedLists& lists,
                           std::span<const NodeId> nodes) {
  core_->graph.take_links(lists, nodes);
}

VectorSet VectorSet::copy() const {
  VectorSet made(form());
  if (is_small()) {
    for (const Element* const each : core_->elements)
      made.put(each->name(), each->vector(), each->attributes());
    return made;
  }
  const vectors::Nodes& nodes = graph().nodes();
  std::vector<NodeId> copies;  // by owner
  copies.reserve(size());
  for (const Element* const each : core_->elements)
    copies.push_back(
        made.put(each->name(), each->vector(), each->attributes(), nodes.head(each->node).level)
            .node);
  const auto copy_lists = [&](const vectors::SavedGraph::Visit& visit) {
    for (std::size_t owner = 0; owner < size(); ++owner) {
      Lists lists = lists_at(at(owner).node);
      for (unsigned level = 0; level < lists.size(); ++level) {
        const std::size_t lost =
            std::erase_if(lists[level], [&](NodeId other) { return !nodes.is_live(other); });
        for (NodeId& other : lists[level]) other = copies[nodes.owner(other)];
        visit(copies[owner], level, lists[level], lost);
      }
    }
  };
  made.take_links(copy_lists, copies);
  return made;
}

std::size_t VectorSet::memory_bytes() const {
  constexpr std::size_t kBytesOfIndexes = 48 + sizeof(void*);  // for each element
  if (past_ != nullptr || core_ == nullptr) return sizeof *this;
  return sizeof *this + sizeof(Core) + core_->element_bytes + size() * kBytesOfIndexes +
         graph().memory_bytes();
}

std::shared_ptr<encodings::Loan> VectorSet::share_with(VectorSet& reader) {
  reader.core_ = core_;
  reader.past_ = std::make_shared<Past>(Past{outline()});
  std::erase_if(core_->pasts, [](const std::weak_ptr<Past>& each) { return each.expired(); });
  core_->pasts.push_back(reader.past_);
  encodings::Loan::begin(last_loan_);
  return last_loan_;
}

std::uint64_t VectorSet::defragment(BlockMover& mover, std::uint64_t cursor) {
  constexpr std::uint64_t kElementsAtOnce = 32;
  // A search in slices points to the elements.
  if (!std::ranges::all_of(core_->moments, &std::weak_ptr<Changes>::expired)) return 0;
  const std::uint64_t end = std::min<std::uint64_t>(cursor + kElementsAtOnce, size());
  for (; cursor < end; ++cursor) {
    const auto place = core_->by_name.find(at(cursor).name());
    if (mover.offer(place->element)) core_->elements[cursor] = place->element;
  }
  return cursor < size() ? cursor : 0;
}

std::unique_lock<std::mutex> VectorSet::Moment::lock() const {
  return std::unique_lock(core_->mutex);
}

void VectorSet::Moment::keep() {
  if (is_kept()) return;
  changes_ = std::make_shared<Changes>(Changes{size_});
  std::erase_if(core_->moments, [](const std::weak_ptr<Changes>& each) { return each.expired(); });
  core_->moments.push_back(changes_);
}

const Form& VectorSet::Moment::form() const { return core_->form; }
const vectors::Graph& VectorSet::Moment::graph() const { return core_->graph; }

const std::unordered_map<std::size_t, const Element*>& VectorSet::Moment::former() const {
  return changes_->former;
}

const Element& VectorSet::Moment::at(std::size_t index) const {
  if (is_kept() && !former().empty())
    if (const auto found = former().find(index); found != former().end()) return *found->second;
  return *core_->elements[index];
}

const Element* VectorSet::Moment::unchanged_of(NodeId node) const {
  const vectors::Nodes& nodes = graph().nodes();
  const vectors::Owner owner = nodes.contains(node) ? nodes.owner(node) : vectors::kNoOwner;
  if (owner >= size_ || (is_kept() && former().contains(owner))) return nullptr;
  return core_->elements[owner];
}

}  // namespace banyan::vector_sets
