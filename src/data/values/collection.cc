#include "data/values/collection.h"

#include "base/touch.h"
#include "data/encodings/big_hash.h"
#include "data/encodings/member_tree.h"
#include "data/values/hash_value.h"
#include "data/values/list.h"
#include "data/values/opaque_body.h"
#include "data/values/set.h"
#include "data/values/sorted_set.h"
#include "data/values/stream.h"

namespace banyan::values {

using encodings::BigHash;
using encodings::Loan;
using encodings::MemberTree;
using encodings::PackedTable;
using encodings::Quicklist;

namespace {

struct Operations {
  void (*create)(Body&);
  void (*destroy)(Body);
  void (*copy)(Body from, Body& to);
  std::size_t (*memory_bytes)(Body, std::size_t samples);
  std::size_t (*free_effort)(Body);
};

template <class T>
constexpr Operations kOperationsOf = {
    .create = T::create,
    .destroy = T::destroy,
    .copy = T::copy,
    .memory_bytes = T::memory_bytes,
    .free_effort = T::free_effort,
};

const Operations& operations(Type type) {
  switch (shape_of(type)) {
    case Shape::list:
      return kOperationsOf<List>;
    case Shape::set:
      return kOperationsOf<Set>;
    case Shape::sorted_set:
      return kOperationsOf<SortedSet>;
    case Shape::hash:
      return kOperationsOf<Hash>;
    case Shape::stream:
      return kOperationsOf<Stream>;
    case Shape::opaque:
      return *with_opaque(type, []<class Handle>(Handle) { return &kOperationsOf<Handle>; });
    case Shape::string:
      break;
  }
  CHECK(false);
  __builtin_unreachable();
}

// Calls fn with the value, if it is of a kind that can share its memory.
template <class Fn>
auto with_big(Type type, Body body, const Fn& fn) -> decltype(fn(*body.as<StreamValue>())) {
  if (type == Type::stream) return fn(*body.as<StreamValue>());
  if (is_opaque(type))
    return with_opaque(type, [&]<class Handle>(Handle) {
      auto* const lender = Handle::lender_of(body);
      return lender != nullptr ? fn(*lender) : decltype(fn(*lender))();
    });
  if (body.encoding() == Encoding::quicklist) return fn(*body.as<Quicklist>());
  if (body.encoding() == Encoding::skiplist) return fn(*body.as<MemberTree>());
  if (body.encoding() != Encoding::hashtable) return {};
  return type == Type::hash ? fn(*body.as<BigHash>()) : fn(*body.as<PackedTable>());
}

Loan* loan_of(Type type, Body body) {
  return with_big(type, body, [](auto& value) { return value.loan(); });
}

template <class Value>  // streams and opaque values
std::unique_ptr<Value> make_reader(const Value&) {
  return std::make_unique<Value>();
}
std::unique_ptr<Quicklist> make_reader(const Quicklist& list) {
  return std::make_unique<Quicklist>(list.limits());
}
std::unique_ptr<MemberTree> make_reader(const MemberTree& set) {
  return std::make_unique<MemberTree>(set.index().secret());
}
std::unique_ptr<BigHash> make_reader(const BigHash& hash) {
  return std::make_unique<BigHash>(hash.table().secret());
}
std::unique_ptr<PackedTable> make_reader(const PackedTable& set) {
  return std::make_unique<PackedTable>(PackedTable::Kind::set, set.secret());
}

}  // namespace

void create_body(Type type, Body& body) { operations(type).create(body); }
void destroy_body(Type type, Body body) {
  constexpr std::size_t kSamples = 64;
  const auto destroy = [type, body] { operations(type).destroy(body); };
  if (Loan* loan = loan_of(type, body)) [[unlikely]]
    return loan->keep_value(destroy, memory_bytes(type, body, kSamples));
  destroy();
}
void copy_body(Type type, Body from, Body& to) { operations(type).copy(from, to); }
std::size_t memory_bytes(Type type, Body body, std::size_t samples) {
  return operations(type).memory_bytes(body, samples);
}
std::size_t free_effort(Type type, Body body) {
  // A few huge elements take as long to free as many small ones.
  constexpr std::size_t kPartBytes = std::size_t{128} << 10U, kSamples = 64;
  if (loan_of(type, body) != nullptr) return 1;
  const std::size_t parts = operations(type).free_effort(body);
  const bool is_compact = body.encoding() == Encoding::small_hash ||
                          (body.encoding() == Encoding::listpack && type != Type::list);
  if (parts > kSamples || is_compact) return parts;
  return std::max(parts, memory_bytes(type, body, kSamples) / kPartBytes);
}

std::shared_ptr<Loan> share_body(Type type, Body from, Body& to) {
  std::shared_ptr<Loan> loan = with_big(type, from, [&](auto& value) {
    auto reader = make_reader(value);
    std::shared_ptr<Loan> made = value.share_with(*reader);
    to.set(from.encoding(), reader.release());
    return made;
  });
  if (loan == nullptr) copy_body(type, from, to);
  return loan;
}

std::uint64_t defragment(Type type, Body& body, BlockMover& mover, std::uint64_t cursor) {
  CHECK(loan_of(type, body) == nullptr);
  if (cursor == 0 && body.encoding() == Encoding::stream)
    body.set(Encoding::stream, mover.offer_object(body.as<StreamValue>()));
  // The other bodies are plain blocks, or Movable.
  const bool is_fixed = body.encoding() == Encoding::stream || body.encoding() == Encoding::opaque;
  if (void* block = body.pointer(); cursor == 0 && !is_fixed && mover.offer(block))
    body.set(body.encoding(), block, body.prefetch_bytes());
  return with_big(type, body, [&](auto& value) -> std::uint64_t {
    if constexpr (requires { value.defragment(mover, cursor); })
      return value.defragment(mover, cursor);
    return 0;
  });
}

void prefetch_contents(Body body) {
  constexpr std::size_t kLineBytes = 64;
  const std::size_t bytes = body.prefetch_bytes();
  if (bytes == 0) return;
  for (std::size_t at = 0; at < bytes; at += kLineBytes) prefetch_line(body.pointer(), at);
  prefetch_line(body.pointer(), bytes - 1);
}

MemberProbe prefetch_member(Type type, Body body, Bytes member) {
  if (type == Type::bloom_filter) BloomBody::of(body).prefetch(member);
  if (type == Type::time_series) prefetch_line(SeriesBody::of(body).samples().tail_address());
  const auto probe = [&](const auto& table, bool is_sorted_set) {
    const std::uint64_t hash = table.hash_of(member);
    table.prefetch_bucket(hash);
    return MemberProbe{&table, hash, is_sorted_set};
  };
  if (body.encoding() == Encoding::skiplist)
    return probe(body.as<const encodings::MemberTree>()->index(), true);
  if (body.encoding() != Encoding::hashtable) return {};
  return probe(type == Type::hash ? body.as<const encodings::BigHash>()->table()
                                  : *body.as<const PackedTable>(),
               false);
}

void prefetch_block(const MemberProbe& probe) {
  if (probe.is_sorted_set) {
    static_cast<const encodings::MemberIndex*>(probe.table)->prefetch_member(probe.hash);
  } else {
    static_cast<const PackedTable*>(probe.table)->prefetch_block(probe.hash);
  }
}

void prefetch_item(const MemberProbe& probe) {
  if (!probe.is_sorted_set) static_cast<const PackedTable*>(probe.table)->prefetch_item(probe.hash);
}

}  // namespace banyan::values
