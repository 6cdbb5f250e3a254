// Lua raises an error with longjmp(), which would skip the destructors of the C++ functions that a
// script has called. The program therefore defines longjmp() itself: it unwinds the stack down to
// the function that holds the jump buffer, as an exception would, and only then jumps.
//
// Other libraries in the process call the same function. A jump between C functions has no
// destructors to run, and one whose buffer is not on the stack happens at once.
#include <unwind.h>

#include <cstdint>
#include <memory>

#include "base/check.h"
#include "scripts/libraries/lua.h"

namespace banyan::scripts {

// The C library has four names for this function. We replace the three that Lua may have been
// compiled with.
[[noreturn]] void jump_at_once(void* buffer, int value) asm("siglongjmp");
[[noreturn]] void jump_for_iso_c(void* buffer, int value) asm("longjmp");
[[noreturn]] void jump_for_posix(void* buffer, int value) asm("_longjmp");
[[noreturn]] void jump_for_fortified_code(void* buffer, int value) asm("__longjmp_chk");

namespace {

// For each frame, _Unwind_GetCFA() gives the lowest address that the frame occupies.
struct Jump {
  _Unwind_Exception exception{};
  void* buffer = nullptr;
  int value = 0;
  std::uintptr_t frame = 0;  // the outermost frame so far that begins at or below the buffer
  bool is_on_stack = false;
};

_Unwind_Reason_Code look_for_buffer(_Unwind_Context* context, void* state) {
  Jump& jump = *static_cast<Jump*>(state);
  if (_Unwind_GetCFA(context) > reinterpret_cast<std::uintptr_t>(jump.buffer)) {
    jump.is_on_stack = jump.frame != 0;
    return _URC_END_OF_STACK;
  }
  jump.frame = _Unwind_GetCFA(context);
  return _URC_NO_REASON;
}

_Unwind_Reason_Code stop_at_buffer(int, _Unwind_Action, _Unwind_Exception_Class, _Unwind_Exception*,
                                   _Unwind_Context* context, void* state) {
  const auto* const jump = static_cast<Jump*>(state);
  if (_Unwind_GetCFA(context) < jump->frame) return _URC_NO_REASON;
  void* const buffer = jump->buffer;
  const int value = jump->value;
  delete jump;
  jump_at_once(buffer, value);
}

[[noreturn]] void unwind_and_jump(void* buffer, int value) {
  Jump found{.buffer = buffer, .value = value};
  _Unwind_Backtrace(look_for_buffer, &found);
  if (found.is_on_stack) {
    auto* const jump = new Jump(found);  // destructors will overwrite this part of the stack
    const _Unwind_Reason_Code failure =
        _Unwind_ForcedUnwind(&jump->exception, stop_at_buffer, jump);
    CHECK(failure == _URC_NO_REASON);  // it returns only with an error
  }
  jump_at_once(buffer, value);
}

int raise_past_a_destructor(lua_State* lua) {
  const auto note = [](bool* has_run) { *has_run = true; };
  const std::unique_ptr<bool, decltype(note)> witness(static_cast<bool*>(lua_touserdata(lua, 1)));
  return lua_error(lua);
}

}  // namespace

void jump_for_iso_c(void* buffer, int value) { unwind_and_jump(buffer, value); }
void jump_for_posix(void* buffer, int value) { unwind_and_jump(buffer, value); }
void jump_for_fortified_code(void* buffer, int value) { unwind_and_jump(buffer, value); }

bool errors_run_destructors(lua_State* lua) {
  bool has_run = false;
  if (lua_cpcall(lua, raise_past_a_destructor, &has_run) != 0) lua_pop(lua, 1);
  return has_run;
}

}  // namespace banyan::scripts
