#include <csetjmp>
#include <memory>

#include "scripts/libraries/scripts_for_test.h"

namespace banyan::scripts {
namespace {

// Gives scripts guarded(name, f), which calls f and adds the name to `ended` in a destructor.
struct UnwindingTest : ScriptsTest {
  UnwindingTest() {
    lua_pushlightuserdata(lua, &ended);
    lua_pushcclosure(lua, guarded, 1);
    lua_setglobal(lua, "guarded");
  }
  static int guarded(lua_State* state) {
    const auto note = [name = std::string(lua_tostring(state, 1))](std::string* to) {
      *to += name;
    };
    const std::unique_ptr<std::string, decltype(note)> guard(
        static_cast<std::string*>(lua_touserdata(state, lua_upvalueindex(1))), note);
    lua_call(state, lua_gettop(state) - 2, 0);
    return 0;
  }
  std::string ended;
};

TEST_F(UnwindingTest, an_error_runs_the_destructors_from_the_inside_out) {
  EXPECT_EQ(run("guarded('a', guarded, 'b', guarded, 'c', error, 'why', 0)"), "why");
  EXPECT_EQ(ended, "cba");
}

TEST_F(UnwindingTest, a_caught_error_leaves_the_outer_functions_alone) {
  EXPECT_EQ(run(R"(
    guarded('a', function()
      pcall(guarded, 'b', error)
      coroutine.resume(coroutine.create(function() guarded('c', error) end))
      xpcall(function() guarded('d', error) end, function() pcall(guarded, 'e', error) end)
    end)
    return 'done')"),
            "done");
  EXPECT_EQ(ended, "bceda");
}

// NOLINTBEGIN(cert-err52-cpp): this is what libraries in C do
TEST_F(UnwindingTest, a_jump_to_a_buffer_outside_the_stack_arrives) {
  static std::jmp_buf buffer;
  switch (setjmp(buffer)) {
    case 0:
      std::longjmp(buffer, 7);
    case 7:
      return;
    default:
      FAIL() << "the value was lost";
  }
}
// NOLINTEND(cert-err52-cpp)

}  // namespace
}  // namespace banyan::scripts
