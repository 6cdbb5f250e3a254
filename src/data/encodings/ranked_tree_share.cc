// How a tree shares its nodes with readers: copy-on-write. A change copies the nodes on its way
// from the root, so that the old root still leads to everything as it was.
#include "data/encodings/ranked_tree.h"

namespace banyan::encodings {

void RankedTree::share_with(RankedTree& reader, Loan& loan) {
  CHECK(reader.root_ == nullptr);
  ++shares_;
  loan_ = &loan;
  reader.root_ = root_;
  reader.height_ = height_;
  reader.size_ = size_;
  reader.is_reader_ = true;
}

void RankedTree::own(Path& path) {
  Node** place = &root_;
  for (unsigned depth = 0; depth < height_; ++depth) {
    Step& step = path.steps[depth];
    step.node = &own<Inner>(*place);
    place = &step.node->children[step.child];
  }
  path.leaf = &own<Leaf>(*place);
}

// Readers do not look at the links between leaves: those always lead through this tree's own.
void RankedTree::renew(Node*& place, bool is_leaf) {
  Node* const old = place;
  if (loan_ == nullptr || !loan_->is_on()) {
    old->shares = shares_;
    return;
  }
  if (is_leaf) {
    auto* const copy = new Leaf(static_cast<const Leaf&>(*old));
    if (copy->previous != nullptr) copy->previous->next = copy;
    if (copy->next != nullptr) copy->next->previous = copy;
    place = copy;
  } else {
    place = new Inner(static_cast<const Inner&>(*old));
  }
  place->shares = shares_;
  loan_->keep(old, is_leaf ? sizeof(Leaf) : sizeof(Inner));
}

}  // namespace banyan::encodings
