// Lua keeps one copy of each string, in a hash table. Lua 5.1 hashes at most 31 bytes of a string,
// and Redis hashes all of them. That matters twice: the hash decides the order of pairs(), and with
// Lua's own, a script that reads many similar documents takes quadratic time.
//
// Lua has no interface for this, so the linker sends its calls of luaS_newlstr() here (--wrap in
// cmake/lua.cmake). No other file knows anything of Lua's internal structures. They are those of
// 5.1.5, the last release of Lua 5.1, and new_state() checks them. A shared library calls its own
// function whatever the linker is told, so there Lua keeps its hash.
#include <xxhash.h>
#include <algorithm>
#include <cstdint>
#include <limits>
#include <memory>

#include "base/bytes.h"
#include "base/check.h"
#include "scripts/libraries/lua.h"

namespace banyan::scripts {

#ifndef BANYAN_SHARED_LUA
static_assert(Bytes(LUA_RELEASE) == "Lua 5.1.5");

// The bytes of the string and a zero byte follow this header.
struct InternedString {
  InternedString* next;  // the next string in its bucket
  std::uint8_t type, colour, keyword;
  std::uint32_t hash;
  std::size_t size;

  char* data() { return reinterpret_cast<char*>(this + 1); }
};

// Lua's internal functions, by their symbols.
void* reallocate_in_lua(lua_State* lua, void* block, std::size_t old_size,
                        std::size_t size) asm("luaM_realloc_");
void resize_string_table(lua_State* lua, int buckets) asm("luaS_resize");
InternedString* intern_as_lua(lua_State* lua, const char* data,
                              std::size_t size) asm("__real_luaS_newlstr");
InternedString* intern(lua_State* lua, const char* data,
                       std::size_t size) asm("__wrap_luaS_newlstr");

namespace {

// The first fields of the global state that all coroutines of a lua_State share.
struct SharedState {
  InternedString** buckets;
  std::uint32_t string_count;
  int bucket_count;  // a power of two
  lua_Alloc allocate;
  void* context;
  std::uint8_t colour;  // of new objects
};

// The collector has two whites, which change roles in each cycle: one marks new objects, and the
// other those that it is about to free.
constexpr std::uint8_t kWhites = 3;

SharedState& shared_state(lua_State* lua) {
  constexpr std::size_t kOffset = 4 * sizeof(void*);
  return *static_cast<SharedState*>(load<void*>(reinterpret_cast<const char*>(lua) + kOffset));
}

// Redis's hash function takes a nanosecond for each byte. Strings above 1024 bytes are hardly ever
// table keys, so they get a faster function.
std::uint32_t hash_of_string(Bytes text) {
  constexpr std::size_t kAsInRedisMax = 1024;
  if (text.size() > kAsInRedisMax)
    return static_cast<std::uint32_t>(XXH3_64bits(text.data(), text.size()));
  auto hash = static_cast<std::uint32_t>(text.size());
  for (std::size_t i = text.size(); i-- > 0;)
    hash ^= hash * 32 + hash / 4 + static_cast<std::uint8_t>(text[i]);
  return hash;
}

}  // namespace

InternedString* intern(lua_State* lua, const char* data, std::size_t size) {
  const Bytes text(data, size);
  const std::uint32_t hash = hash_of_string(text);
  SharedState& state = shared_state(lua);
  const auto buckets = static_cast<std::uint32_t>(state.bucket_count);
  const auto white = static_cast<std::uint8_t>(state.colour & kWhites);
  InternedString*& bucket = state.buckets[hash & (buckets - 1)];
  for (InternedString* known = bucket; known != nullptr; known = known->next) {
    if (known->hash != hash || Bytes(known->data(), known->size) != text) continue;
    const bool is_dead = (known->colour & (white ^ kWhites)) != 0;
    if (is_dead) known->colour ^= kWhites;
    return known;
  }
  void* const block = reallocate_in_lua(lua, nullptr, 0, sizeof(InternedString) + size + 1);
  auto* const added = new (block) InternedString{bucket, LUA_TSTRING, white, 0, hash, size};
  *std::copy_n(data, size, added->data()) = '\0';
  bucket = added;
  if (++state.string_count > buckets && buckets < std::numeric_limits<int>::max() / 2)
    resize_string_table(lua, 2 * state.bucket_count);
  return added;
}
#endif

lua_State* new_state(lua_Alloc allocate, void* context) {
  lua_State* const lua = allocate == nullptr ? luaL_newstate() : lua_newstate(allocate, context);
  CHECK(lua != nullptr && errors_run_destructors(lua));
#ifndef BANYAN_SHARED_LUA
  CHECK(shared_state(lua).allocate == lua_getallocf(lua, nullptr));
  // Both functions have the same hash for a short string, so each must find what the other made.
  InternedString* const theirs = intern_as_lua(lua, "a", 1);
  InternedString* const ours = intern(lua, "b", 1);
  CHECK(intern(lua, "a", 1) == theirs && intern_as_lua(lua, "b", 1) == ours);
  CHECK(ours->type == theirs->type && ours->colour == theirs->colour);
#endif
  return lua;
}

}  // namespace banyan::scripts
