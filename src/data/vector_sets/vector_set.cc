#include "data/vector_sets/vector_set.h"

#include <deque>
#include <mutex>
#include <set>
#include <unordered_map>

#include "base/check.h"

namespace banyan::vector_sets {
namespace {

constexpr std::size_t kLinkedAtOnce = 4;

Lists lists_of(const vectors::Nodes& nodes, NodeId node) {
  Lists lists(nodes.head(node).level + 1);
  for (unsigned level = 0; level < lists.size(); ++level)
    nodes.for_each_link(node, level, [&](NodeId other) { lists[level].push_back(other); });
  return lists;
}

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

struct VectorSet::Core {
  explicit Core(const Form& given)
      : form(given),
        graph({.space = form.space(),
               .links = form.links,
               .build_width = kDefaultBuildWidth,
               .page_bytes_min = 0}) {}
  ~Core() {
    for (Element* const element : elements) std::free(element);
  }

  const Form form;
  vectors::Graph graph;
  std::deque<Element*> elements;  // by the owner of their node
  std::set<Named, std::less<>> by_name;
  std::size_t with_attributes = 0, element_bytes = 0;
  std::uint64_t additions = 0;
  std::vector<std::weak_ptr<Past>> pasts;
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
  return {size(), core_->with_attributes, graph().nodes().first_of(graph().nodes().pages.size())};
}

const Element* VectorSet::find(Bytes name) const {
  const auto found = core_->by_name.find(name);
  return found == core_->by_name.end() ? nullptr : found->element;
}

void VectorSet::visit_from(Bytes first, const std::function<bool(const Element&)>& visit) const {
  auto each = core_->by_name.lower_bound(first);
  while (each != core_->by_name.end() && visit(*each->element)) ++each;
}

const Element* VectorSet::look_at(NodeId node, Lists* lists) const {
  const std::lock_guard lock(core_->mutex);
  if (past_ != nullptr)
    if (const auto found = past_->changed.find(node); found != past_->changed.end()) {
      if (lists != nullptr) *lists = found->second.lists;
      return found->second.element;
    }
  const vectors::Nodes& nodes = graph().nodes();
  if (nodes.slot_of(node) >= nodes.slots_of_page() || nodes.pages[nodes.page_of(node)] == nullptr ||
      !nodes.is_live(node))
    return nullptr;
  if (lists != nullptr) *lists = lists_of(nodes, node);
  return &at(nodes.owner(node));
}

// Only the first change of a node matters to a reader.
void VectorSet::remember(NodeId node, const Element* element) {
  if (loan() == nullptr) return core_->pasts.clear();
  for (const std::weak_ptr<Past>& each : core_->pasts)
    if (const std::shared_ptr<Past> past = each.lock(); past && !past->changed.contains(node)) {
      past->changed[node] = {element, element ? lists_of(graph().nodes(), node) : Lists()};
      constexpr std::size_t kBytesOfRecord = 96;
      loan()->keep_value([] {}, kBytesOfRecord + (element ? 8 * form().links : 0));
    }
}

void VectorSet::discard(Element* element) {
  core_->with_attributes -= element->attributes().empty() ? 0U : 1U;
  core_->element_bytes -= encodings::allocation_class(element->block_size());
  loan() != nullptr ? loan()->keep(element, element->block_size()) : std::free(element);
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
  Element* const old = is_new ? nullptr : std::exchange(place->element, made);
  const auto owner =
      is_new ? static_cast<vectors::Owner>(size()) : graph().nodes().owner(old->node);
  (is_new ? core.elements.emplace_back() : core.elements[owner]) = made;
  if (old != nullptr) {
    remember(old->node, old);
    if (components_of(old->vector()) == components_of(made->vector()))
      made->node = old->node;
    else
      core.graph.remove(old->node);
    discard(old);
  }
  if (made->node == vectors::kNoNode) {
    // Equal vectors get different levels, because the name counts too.
    const std::uint64_t hash =
        vectors::fingerprint_of(made->vector()) ^ vectors::fingerprint_of(made->name());
    made->node =
        core.graph.add(form().in_space(made->vector()), owner,
                       std::min(level.value_or(vectors::level_for(hash, form().links)), kLevelMax));
    remember(made->node, nullptr);
    ++core.additions;
  }
  return *made;
}

void VectorSet::remove(const Element& element) {
  Core& core = *core_;
  const std::lock_guard lock(core.mutex);
  remember(element.node, &element);
  const vectors::Owner owner = graph().nodes().owner(element.node);
  Element* const block = std::exchange(core.elements[owner], core.elements.back());
  graph().nodes().head(core.elements.back()->node).owner.store(owner, std::memory_order_relaxed);
  core.elements.pop_back();
  core.graph.remove(block->node);
  core.by_name.erase({block});
  discard(block);
}

void VectorSet::work(std::size_t width) const {
  const std::lock_guard lock(core_->mutex);
  core_->graph.work_now(kLinkedAtOnce, width);
}

void VectorSet::take_links(const vectors::Linker::SavedLists& lists, std::vector<NodeId> nodes) {
  core_->graph.take_links(lists, std::move(nodes));
}

VectorSet VectorSet::copy() const {
  VectorSet made(form());
  const vectors::Nodes& nodes = graph().nodes();
  std::vector<NodeId> copies;  // by owner
  copies.reserve(size());
  for (const Element* const each : core_->elements)
    copies.push_back(
        made.put(each->name(), each->vector(), each->attributes(), nodes.head(each->node).level)
            .node);
  const auto copy_lists = [&](const vectors::SavedGraph::Visit& visit) {
    for (std::size_t owner = 0; owner < size(); ++owner) {
      Lists lists = lists_of(nodes, at(owner).node);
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
  const std::uint64_t end = std::min<std::uint64_t>(cursor + kElementsAtOnce, size());
  for (; cursor < end; ++cursor) {
    const auto place = core_->by_name.find(at(cursor).name());
    if (mover.offer(place->element)) core_->elements[cursor] = place->element;
  }
  return cursor < size() ? cursor : 0;
}

}  // namespace banyan::vector_sets
