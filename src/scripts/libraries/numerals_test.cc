#include "scripts/libraries/scripts_for_test.h"

namespace banyan::scripts {
namespace {

using NumeralsTest = ScriptsTest;

// A space in front sends the text to Lua's own function.
TEST_F(NumeralsTest, have_the_values_that_lua_itself_finds) {
  EXPECT_EQ(run(R"(
    local texts = {'0', '007', '1.', '1e', '1e+', '0x1F', '1 ', '1x', '1e999', '1e-999', '5e-324',
                   '9007199254740993', '2.2250738585072011e-308', ('9'):rep(400)}
    for i = 1, 5000 do texts[#texts + 1] = ('%d.%de%d'):format(i ^ 4, i ^ 3, i % 680 - 340) end
    for _, text in ipairs(texts) do
      if tonumber(text) ~= tonumber(' ' .. text) then return text end
    end
    return tonumber('12.5'), '0x10' + 0)"),
            "12.5 16");
}

}  // namespace
}  // namespace banyan::scripts
