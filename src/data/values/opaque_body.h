// The classes of the opaque types (type.h), and the handle of their bodies, which creates, frees,
// copies and measures them for the keyspace.
//
// Threads   The thread that holds the lock of the entry's partition.
#pragma once

#include "data/arrays/recipe.h"
#include "data/documents/recipe.h"
#include "data/sketches/dump_chunks.h"
#include "data/sketches/saved_form.h"
#include "data/suggestions/recipe.h"
#include "data/t_digests/t_digest.h"
#include "data/time_series/series.h"
#include "data/values/body.h"
#include "data/values/document_body.h"
#include "data/values/type.h"
#include "data/vector_sets/recipe.h"
#include "data/vector_sets/saved_set.h"

namespace banyan::values {

// `Class` needs copy(), memory_bytes(), page_count(), loan() and share_with(), and an overload of
// save() as in saved_form.h. `kMakeLoader` returns a FigureLoader for a version of that form, and
// `kNewest` is the version that is written, unless the class chooses one with saved_version().
// A class may have a write_json() for the relay, and a recipe (data/encodings/recipe.h).
template <class Class, auto kMakeLoader, std::uint64_t kNewest>
struct OpaqueClass {
  using Value = Class;
  static constexpr auto kLoader = kMakeLoader;
  static constexpr std::uint64_t kVersion = kNewest, kNewestVersion = kNewest;
};

template <Type>
struct ClassOf;
template <>
struct ClassOf<Type::bloom_filter> : OpaqueClass<sketches::BloomFilter, sketches::bloom_loader, 4> {
};
template <>
struct ClassOf<Type::cuckoo_filter>
    : OpaqueClass<sketches::CuckooFilter, sketches::cuckoo_loader, 4> {};
template <>
struct ClassOf<Type::count_min_sketch>
    : OpaqueClass<sketches::CountMinSketch, sketches::sketch_loader, 0> {};
template <>
struct ClassOf<Type::top_k> : OpaqueClass<sketches::TopK, sketches::top_k_loader, 0> {};
template <>
struct ClassOf<Type::vector_set>
    : OpaqueClass<vector_sets::VectorSet, vector_sets::vector_set_loader, 0> {};
template <>
struct ClassOf<Type::suggestions>
    : OpaqueClass<suggestions::Suggestions, suggestions::suggestions_loader, 1> {
  static constexpr std::uint64_t kNewestVersion = 2;
};
template <>
struct ClassOf<Type::array> : OpaqueClass<arrays::Array, arrays::array_loader, 0> {};
template <>
struct ClassOf<Type::t_digest> : OpaqueClass<t_digests::TDigest, t_digests::t_digest_loader, 0> {};
template <>
struct ClassOf<Type::time_series>
    : OpaqueClass<time_series::Series, time_series::series_loader, time_series::kSavedVersionMax> {
};

template <Type kOpaqueType>
class OpaqueBody : public ClassOf<kOpaqueType> {
 public:
  using Value = typename ClassOf<kOpaqueType>::Value;
  static constexpr Type kType = kOpaqueType;

  static Value& of(const Body& body) { return *body.as<Value>(); }
  // Returns the object that shares the value with snapshots, or null if they copy it.
  static Value* lender_of(const Body& body) { return body.as<Value>(); }
  static void assign(Body& body, Value value) { of(body) = std::move(value); }

  // Of no use before another value is assigned to it.
  static void create(Body& body) { body.set(Encoding::opaque, new Value()); }
  static void destroy(Body body) { delete body.as<Value>(); }
  static void copy(Body from, Body& to) { to.set(Encoding::opaque, new Value(of(from).copy())); }
  static std::size_t memory_bytes(Body body, std::size_t /*samples*/ = kAllBlocks) {
    return of(body).memory_bytes();
  }
  static std::size_t free_effort(Body body) { return of(body).page_count(); }
};

// A type whose body is not always one object has a handle of its own, with the same members.
template <>
class OpaqueBody<Type::document> : public DocumentBody {};

// Calls `fn` with the OpaqueBody of this opaque type. `fn` must compile for each of them.
template <std::size_t kAt = 0, class Fn>
decltype(auto) with_opaque(Type type, const Fn& fn) {
  if constexpr (kAt + 1 < kOpaqueTypes.size())
    if (type != kOpaqueTypes[kAt]) return with_opaque<kAt + 1>(type, fn);
  CHECK(type == kOpaqueTypes[kAt]);
  return fn(OpaqueBody<kOpaqueTypes[kAt]>());
}

using ArrayBody = OpaqueBody<Type::array>;
using BloomBody = OpaqueBody<Type::bloom_filter>;
using CuckooBody = OpaqueBody<Type::cuckoo_filter>;
using SketchBody = OpaqueBody<Type::count_min_sketch>;
using TopKBody = OpaqueBody<Type::top_k>;
using SeriesBody = OpaqueBody<Type::time_series>;
using SuggestionsBody = OpaqueBody<Type::suggestions>;
using VectorSetBody = OpaqueBody<Type::vector_set>;

}  // namespace banyan::values
