#include "search/postings/dictionary.h"

namespace banyan::search {

Dictionary::~Dictionary() { slots_.for_each(destroy); }

void Dictionary::destroy(Term* term) {
  term->~Term();
  ::operator delete(term);
}

Dictionary::Place Dictionary::place_of(const Term* term) {
  std::uint64_t head = 0;
  std::memcpy(&head, term->text().data(), std::min(term->size, sizeof head));
  return {__builtin_bswap64(head), term};
}

Dictionary::Term* Dictionary::find_term(Bytes text, std::uint64_t hash) const {
  return slots_.of(hash)
      .find(hash, [text](const Term* term) { return same_bytes(term->text(), text); })
      .value_or(nullptr);
}

const Postings* Dictionary::find(Bytes text) const {
  const Term* const term = find_term(text, hash_bytes(text, secret_));
  return term == nullptr ? nullptr : &term->postings;
}

bool Dictionary::add(Hashed hashed, DocId doc, const Run& run) {
  const auto [text, hash] = hashed;
  Term* term = find_term(text, hash);
  const bool is_new = term == nullptr;
  if (is_new) {
    term = new (::operator new(sizeof(Term) + text.size()))
        Term{Postings(options_.has_positions), text.size()};
    std::ranges::copy(text, reinterpret_cast<char*>(term + 1));
    slots_.insert(hash, term);
    if (options_.is_ordered) order_.insert(place_of(term));
    bytes_ += static_cast<std::ptrdiff_t>(sizeof(Term) + text.size());
    ++size_;
  }
  bytes_ += term->postings.insert(doc, run);
  ++runs_;
  return is_new;
}

void Dictionary::remove(Hashed hashed, DocId doc, std::uint32_t field) {
  const auto [text, hash] = hashed;
  Term* const term = find_term(text, hash);
  CHECK(term != nullptr);
  bytes_ += term->postings.erase(doc, field);
  --runs_;
  if (term->postings.document_count() != 0) return;
  if (options_.is_ordered) order_.erase(place_of(term));
  slots_.erase(hash, term);
  bytes_ -= static_cast<std::ptrdiff_t>(sizeof(Term) + text.size());
  --size_;
  destroy(term);
}

}  // namespace banyan::search
