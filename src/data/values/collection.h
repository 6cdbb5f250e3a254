// The operations that all collections have in common: create, free, copy, measure.
//
// Each type's handle class (List, Hash, Set, SortedSet, Stream, OpaqueBody) provides it as static
// functions; data/values/collection.cc lists them.
//
// Threads   The thread that owns the body. destroy_body() may run on a background thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

#include "base/block_mover.h"
#include "data/encodings/loan.h"
#include "data/values/body.h"
#include "data/values/type.h"

namespace banyan::values {

void create_body(Type type, Body& body);  // empty, in the smallest encoding
void destroy_body(Type type, Body body);
void copy_body(Type type, Body from, Body& to);
// A copy that is only read, and shares the memory of `from` if that is big. The loan is for the
// caller to end; null: nothing is shared.
std::shared_ptr<encodings::Loan> share_body(Type type, Body from, Body& to);
// Taken from the allocator. What is made of many blocks is estimated from `samples` of them.
std::size_t memory_bytes(Type type, Body body, std::size_t samples = kAllBlocks);
// About how many allocations destroy_body() gives back: beyond a few it belongs in the background.
// (A value that readers have is left to them, at once.)
std::size_t free_effort(Type type, Body body);
// See base/block_mover.h. No reader may share the value.
std::uint64_t defragment(Type type, Body& body, BlockMover& mover, std::uint64_t cursor);

// For pipelines: brings a small hash into the cache. Does nothing for other values.
void prefetch_contents(Body body);
// For pipelines: bring what a search for `member` reads into the cache, in three steps, each for
// all members of a batch before the next. Nothing to do for small collections.
struct MemberProbe {
  const void* table = nullptr;
  std::uint64_t hash = 0;
  bool is_sorted_set = false;
};
MemberProbe prefetch_member(Type type, Body body, Bytes member);
void prefetch_block(const MemberProbe& probe);
void prefetch_item(const MemberProbe& probe);

}  // namespace banyan::values
