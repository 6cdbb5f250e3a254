#include "scripts/libraries/scripts_for_test.h"

namespace banyan::scripts {
namespace {

struct MessagePackTest : ScriptsTest {
  std::string hex(const std::string& expression) {
    return run("local s = " + expression +
               " return (s:gsub('.', function(c) return ('%02x'):format(c:byte()) end))");
  }
  std::string packed(const std::string& values) { return hex("cmsgpack.pack(" + values + ")"); }
  // `bytes` as Lua writes them in a string; the results as JSON.
  std::string unpacked(const std::string& bytes) {
    return run("return (cjson.encode({cmsgpack.unpack('" + bytes + "')}))");
  }
};

TEST_F(MessagePackTest, packs_numbers_as_shortly_as_they_fit) {
  EXPECT_EQ(packed("0, 127, 128, 255, 256, 65535, 65536"), "007fcc80ccffcd0100cdffffce00010000");
  EXPECT_EQ(packed("2^32 - 1, 2^32"), "ceffffffffcf0000000100000000");
  EXPECT_EQ(packed("-1, -32, -33, -128, -129, -32768, -32769"),
            "ffe0d0dfd080d1ff7fd18000d2ffff7fff");
  EXPECT_EQ(packed("-2^31, -2^31 - 1"), "d280000000d3ffffffff7fffffff");
  EXPECT_EQ(packed("0.5, 0.1, 1/0, 2^63"), "ca3f000000cb3fb999999999999aca7f800000ca5f000000");
}

TEST_F(MessagePackTest, packs_strings_and_tables_with_their_sizes) {
  EXPECT_EQ(packed("'ab', true, false, nil, print"), "a26162c3c2c0c0");
  EXPECT_EQ(run("return #cmsgpack.pack(('x'):rep(31)), #cmsgpack.pack(('x'):rep(32)), "
                "#cmsgpack.pack(('x'):rep(256)), #cmsgpack.pack(('x'):rep(65536))"),
            "32 34 259 65541");
  EXPECT_EQ(packed("{}, {1, 2}, {[2] = 1}, {b = 1, a = 2, [true] = 3}"),
            "9092010281020183a16102c303a16201");
  EXPECT_EQ(run("local t = {} for i = 1, 70000 do t[i] = i % 2 end return #cmsgpack.pack(t)"),
            "70005");
  EXPECT_EQ(value_of("cmsgpack.pack()"),
            "test:1: bad argument #0 to 'pack' (MessagePack pack needs input.)");
}

TEST_F(MessagePackTest, tables_beyond_the_sixteenth_level_become_nil) {
  EXPECT_EQ(packed("(function() local t = {} t[1] = t return t end)()"),
            "91919191919191919191919191919191c0");
}

TEST_F(MessagePackTest, unpacks_what_it_packed) {
  EXPECT_EQ(run(R"(
    local t = {1, -1, 300, -300, 70000, -70000, 2^40, -2^40, 0.5, 0.1, 'x', ('y'):rep(300), true,
               {a = {b = {1, 2, 3}}, [7] = false}}
    return cjson.encode(cmsgpack.unpack(cmsgpack.pack(t))) == cjson.encode(t))"),
            "true");
}

TEST_F(MessagePackTest, unpacks_all_values_or_some_from_an_offset) {
  run("s = cmsgpack.pack(1, 'two', {3})");
  EXPECT_EQ(run("return cmsgpack.unpack('')"), "");
  EXPECT_EQ(run("return select('#', cmsgpack.unpack(s))"), "3");
  EXPECT_EQ(run("return cmsgpack.unpack_one(s)"), "1 1");
  EXPECT_EQ(run("return cmsgpack.unpack_one(s, 1)"), "5 two");
  EXPECT_EQ(run("return (cmsgpack.unpack_one(s, 5))"), "-1");
  EXPECT_EQ(run("return cmsgpack.unpack_limit(s, 2)"), "5 1 two");
  EXPECT_EQ(run("return cmsgpack.unpack_limit(s, 0, 1)"), "1");
  EXPECT_EQ(value_of("cmsgpack.unpack_one(s, 8)"),
            "test:1: Start offset 8 greater than input length 7.");
  EXPECT_EQ(value_of("cmsgpack.unpack_limit(s, -1)"),
            "test:1: Invalid request to unpack with offset of 0 and limit of 7.");
}

TEST_F(MessagePackTest, refuses_what_is_cut_off_or_no_message) {
  const std::string missing = "test:1: Missing bytes in input.";
  for (const char* bytes :
       {"\\204", "\\205\\1", "\\163ab", "\\217\\255", "\\219\\255\\255\\255\\255x",
        "\\221\\255\\255\\255\\255\\1", "\\223\\255\\255\\255\\255\\1", "\\146\\1"})
    EXPECT_EQ(unpacked(bytes), missing) << bytes;
  for (const char* bytes : {"\\193", "\\196\\0", "\\212\\0\\0"})
    EXPECT_EQ(unpacked(bytes), "test:1: Bad data format in input.") << bytes;
  EXPECT_EQ(unpacked("\\129\\192\\1"), "table index is nil");
  EXPECT_EQ(unpacked("\\207\\255\\255\\255\\255\\255\\255\\255\\255"), "[-1]");
}

// Redis ran over the end of Lua's stack (CVE-2018-11218).
TEST_F(MessagePackTest, many_arguments_and_deep_nesting_end_with_errors) {
  const std::string many = "local t = {} for i = 1, %d do t[i] = {{i}} end ";
  const std::string pack = "return #cmsgpack.pack(unpack(t))";
  EXPECT_EQ(run("local t = {} for i = 1, 3900 do t[i] = {{1}} end " + pack), "11700");
  EXPECT_EQ(
      run("local t = {} for i = 1, 7000 do t[i] = {{1}} end local n = #cmsgpack.pack(unpack(t))"),
      "test:1: bad argument #0 to 'pack' (Too many arguments for MessagePack pack.)");
  for (const char* nesting : {"\\145", "\\129", "\\129\\1"})
    EXPECT_EQ(
        run("return (cmsgpack.unpack(('" + std::string(nesting) + "'):rep(100000)))").substr(0, 22),
        "test:1: stack overflow")
        << nesting;
  EXPECT_EQ(run("return (cmsgpack.unpack(('\\1'):rep(10000)))"),
            "test:1: stack overflow (too many return values at once; use unpack_one or "
            "unpack_limit instead.)");
}

}  // namespace
}  // namespace banyan::scripts
