// Matcher: matches Lua's patterns, with the results and errors of Lua 5.1 (Reference
// Manual, 5.4.1).
//
// Vocabulary   An *item* of a pattern is either a set of characters with an optional quantifier (*
//              + - ?), or one of ( ) %b %f %1 $.
//              A *choice* is a position in the text to which matching can backtrack.
// Invariants   Matching does not recurse, however long the pattern is, and an item has at most one
//              choice. Some patterns take practically unlimited time, so the interpreter's hook is
//              called every few thousand steps, as it is between Lua's instructions.
// Failure      A malformed pattern raises a Lua error, but only when matching reaches the bad part.
#pragma once

#include <array>
#include <cstddef>

#include "base/bytes.h"
#include "scripts/libraries/lua.h"

namespace banyan::scripts {

class Matcher {
 public:
  // Both arguments are Lua strings, so a zero byte follows them. A pattern ends at its first zero
  // byte. The constructor may leave a value on Lua's stack, which holds the choices.
  Matcher(lua_State* lua, Bytes text, Bytes pattern);
  Matcher(const Matcher&) = delete;
  Matcher& operator=(const Matcher&) = delete;

  // Returns the first match that begins in [from, last]. Its data() is null if there is none.
  Bytes find(const char* from, const char* last);

  // Pushes a capture of the last match, which is `whole`. If the pattern has no captures, the whole
  // match counts as the first.
  void push_capture(int index, Bytes whole);
  // Returns how many values it has pushed.
  int push_captures(Bytes whole);
  int capture_count() const { return capture_count_; }

 private:
  struct Place {
    const char* text;  // null if the pattern does not match this way
    const char* item;
  };
  struct Capture {
    static constexpr std::ptrdiff_t kOpen = -1, kPosition = -2;
    const char* begin;
    std::ptrdiff_t size;
  };
  enum class Kind : unsigned char { fewer, more, opened, closed };
  struct Choice {
    Kind kind;
    int capture;  // for Kind::closed, the capture that was closed
    Place next;   // where matching continues
    const char*
        bound;  // for `fewer`, the earliest end of the repetition; for `more`, the repeated item
  };

  void count(std::ptrdiff_t steps) {
    steps_left_ -= steps;
    if (steps_left_ >= 0) [[likely]]
      return;
    steps_left_ = kStepsPerHook;
    call_hook(lua_);
  }
  const char* match(const char* from);
  Bytes first_characters();
  Bytes characters_at(const char* item);
  const char* end_of_set(const char* set);
  const char* skip(Bytes characters, const char* from, const char* limit, bool are_in);
  Place match_characters(Place from);
  Place match_most(Place from, Bytes characters);
  Place match_other(Place from);
  Place match_balanced(Place from);
  Place match_frontier(Place from);
  Place match_backreference(Place from);
  Place open_capture(Place from);
  Place close_capture(Place from);
  Place backtrack();

  static constexpr std::ptrdiff_t kStepsPerHook = 4096;
  static constexpr std::size_t kOwnChoices = 32;

  lua_State* lua_;
  const char* begin_;
  const char* end_;
  const char* pattern_;
  std::ptrdiff_t steps_left_ = kStepsPerHook;
  int capture_count_ = 0;
  Choice* choices_ = nullptr;  // own_choices_, or Lua userdata
  Choice* choices_end_ = nullptr;
  std::array<Capture, LUA_MAXCAPTURES> captures_;
  std::array<Choice, kOwnChoices> own_choices_;
};

}  // namespace banyan::scripts
