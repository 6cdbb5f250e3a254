#include "data/encodings/member_tree.h"

#include <vector>

namespace banyan::encodings {

MemberTree::~MemberTree() {
  if (is_reader_) return;
  order_.visit_up(0, order_.size(),
                  [this](const Member& member) { free_member(const_cast<Member*>(&member)); });
}

void MemberTree::free_member(Member* member) {
  if (Loan* lent = loan()) {
    lent->keep(member, member->memory_bytes());
  } else {
    Member::destroy(member);
  }
}

std::shared_ptr<Loan> MemberTree::share_with(MemberTree& reader) {
  Loan::begin(loan_);
  order_.share_with(reader.order_, *loan_);
  reader.is_reader_ = true;
  return loan_;
}

// A member that readers have keeps its score: another one takes its place.
void MemberTree::set_score(Member* member, double score) {
  if (loan() == nullptr) [[likely]]
    return order_.move(member, score);
  const Bytes text = member->text();
  erase(member);
  add(text, hash(text), score);
}

std::size_t MemberTree::memory_bytes() const {
  return sizeof *this + member_bytes_ + order_.memory_bytes() + index_.memory_bytes();
}

void MemberTree::add(Bytes text, std::uint64_t hash, double score) {
  order_.insert(gather(text, hash, score));
}

void MemberTree::erase(Member* member) {
  order_.erase(member);
  index_.erase(member);
  member_bytes_ -= allocation_class(member->memory_bytes());
  free_member(member);
}

void MemberTree::erase_ranks(std::size_t first, std::size_t count) {
  order_.erase_ranks(first, count, [this](Member* member) {
    index_.erase(member);
    member_bytes_ -= allocation_class(member->memory_bytes());
    free_member(member);
  });
}

Member* MemberTree::gather(Bytes text, std::uint64_t hash, double score) {
  Member* member = Member::make(text, score);
  index_.insert(member, hash);
  member_bytes_ += allocation_class(member->memory_bytes());
  return member;
}

void MemberTree::ungather(Member* member) {
  index_.erase(member);
  member_bytes_ -= allocation_class(member->memory_bytes());
}

MemberTree* MemberTree::copy() const {
  auto* tree = new MemberTree(index_.secret());
  std::vector<Member*> members;
  members.reserve(size());
  order_.visit_up(0, size(), [&](const Member& member) {
    members.push_back(tree->gather(member.text(), index_.hash_of(member.text()), member.score()));
  });
  tree->arrange(members);
  return tree;
}

std::uint64_t MemberTree::defragment(BlockMover& mover, std::uint64_t cursor) {
  if (cursor >= size()) return 0;
  if (cursor == 0) index_.defragment_first_segment(mover);
  cursor = order_.defragment(mover, cursor,
                             [&](Member* member) { return index_.defragment(mover, member); });
  return cursor < size() ? cursor : 0;
}

}  // namespace banyan::encodings
