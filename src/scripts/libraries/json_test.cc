#include "scripts/libraries/scripts_for_test.h"

namespace banyan::scripts {
namespace {

struct JsonTest : ScriptsTest {
  std::string encoded(const std::string& value) { return value_of("cjson.encode(" + value + ")"); }
  // What Lua makes of the JSON, itself encoded as JSON; or the error.
  std::string decoded(const std::string& json) {
    return value_of("cjson.encode(cjson.decode([==[" + json + "]==]))");
  }
};

TEST_F(JsonTest, encodes_every_type_that_json_has) {
  EXPECT_EQ(encoded("'text'"), "\"text\"");
  EXPECT_EQ(encoded("true"), "true");
  EXPECT_EQ(encoded("nil"), "null");
  EXPECT_EQ(encoded("cjson.null"), "null");
  EXPECT_EQ(encoded("{1, 'two', {3}}"), R"([1,"two",[3]])");
  EXPECT_EQ(encoded("{}"), "{}");
  EXPECT_EQ(encoded("print"), "test:1: Cannot serialise function: type not supported");
  EXPECT_EQ(encoded("{[true] = 1}"),
            "test:1: Cannot serialise boolean: table key must be a number or string");
  EXPECT_EQ(encoded("1, 2"), "test:1: bad argument #1 to 'encode' (expected 1 argument)");
}

TEST_F(JsonTest, numbers_have_up_to_14_digits) {
  EXPECT_EQ(encoded("{0, -'0', 7, -123456, 99999999999999, 1e14, 2^53}"),
            "[0,-0,7,-123456,99999999999999,1e+14,9.007199254741e+15]");
  EXPECT_EQ(encoded("{0.1, 1/3, 1e-5, 1e300, -2.5}"), "[0.1,0.33333333333333,1e-05,1e+300,-2.5]");
  EXPECT_EQ(run("cjson.encode_number_precision(3) return cjson.encode({12345, 0.12345, 100})"),
            "[1.23e+04,0.123,100]");
}

TEST_F(JsonTest, numbers_that_json_lacks_are_an_option) {
  EXPECT_EQ(encoded("1/0"), "test:1: Cannot serialise number: must not be NaN or Inf");
  const std::string numbers = " return cjson.encode({0/0, 1/0, -1/0})";
  EXPECT_EQ(run("cjson.encode_invalid_numbers('on')" + numbers), "[nan,inf,-inf]");
  EXPECT_EQ(run("cjson.encode_invalid_numbers('null')" + numbers), "[null,null,null]");
}

TEST_F(JsonTest, escapes_what_must_be_and_the_slash) {
  EXPECT_EQ(encoded(R"('\0\1\8\9\10\12\13\31"/\\\127 \200')"),
            R"("\u0000\u0001\b\t\n\f\r\u001f\"\/\\\u007f )"
            "\310\"");
  EXPECT_EQ(encoded("('x'):rep(40) .. '/' .. ('y'):rep(20)"),
            "\"" + std::string(40, 'x') + "\\/" + std::string(20, 'y') + "\"");
}

TEST_F(JsonTest, a_table_is_an_array_if_its_keys_are_not_too_sparse) {
  EXPECT_EQ(encoded("{[1] = 1, [4] = 4}"), "[1,null,null,4]");
  EXPECT_EQ(encoded("{[10] = 1}"), "[null,null,null,null,null,null,null,null,null,1]");
  EXPECT_EQ(encoded("{[11] = 1}"), "test:1: Cannot serialise table: excessively sparse array");
  EXPECT_EQ(run("cjson.encode_sparse_array(true) return cjson.encode({[11] = 1})"), R"({"11":1})");
  EXPECT_EQ(encoded("{[2^40] = 1}"), R"({"1099511627776":1})");
  EXPECT_EQ(encoded("{[1.5] = 1}"), R"({"1.5":1})");
  EXPECT_EQ(encoded("{1, 2, x = 3}"), R"({"1":1,"2":2,"x":3})");
}

TEST_F(JsonTest, names_have_the_order_that_they_have_in_redis) {
  EXPECT_EQ(encoded("{b = 1, a = 2, [2] = 3, ab = {z = 1, y = 2}, [1.5] = 4, c = 5}"),
            R"({"a":2,"2":3,"c":5,"b":1,"1.5":4,"ab":{"y":2,"z":1}})");
}

TEST_F(JsonTest, tables_are_nested_up_to_a_limit) {
  const std::string nest = "local t = {} for i = 2, %d do t = {t} end return (cjson.encode(t))";
  const auto nested = [&](const std::string& depth) {
    return run(std::string(nest).replace(nest.find("%d"), 2, depth));
  };
  EXPECT_EQ(nested("1000"), std::string(999, '[') + "{}" + std::string(999, ']'));
  EXPECT_EQ(nested("1001"), "test:1: Cannot serialise, excessive nesting (1001)");
  EXPECT_EQ(run("local t = {} t.t = t return (cjson.encode(t))"),
            "test:1: Cannot serialise, excessive nesting (1001)");
  run("cjson.encode_max_depth(2^31 - 1)");  // then Lua's stack ends it
  EXPECT_EQ(run("local t = {} t[1] = t return (cjson.encode(t))"),
            "test:1: Cannot serialise, excessive nesting (7998)");
}

// Redis multiplied sizes of strings and overflowed (CVE-2022-24834).
TEST_F(JsonTest, long_strings_and_hopelessly_long_arrays_end_well) {
  EXPECT_EQ(run("return #cjson.encode(('\\1'):rep(1000000))"), "6000002");
  EXPECT_EQ(run("return #cjson.decode(cjson.encode(('\\1/x'):rep(100000)))"), "300000");
  EXPECT_EQ(run("cjson.encode_sparse_array(false, 0) return (cjson.encode({[2^31 - 1] = 1}))"),
            "test:1: string length overflow");
}

TEST_F(JsonTest, decodes_what_json_has) {
  EXPECT_EQ(decoded(R"( { "a" : [ 1 , -2.5e3 , true , false , null ] , "b" : { } } )"),
            R"({"a":[1,-2500,true,false,null],"b":{}})");
  EXPECT_EQ(decoded(R"("\"\\\/\b\f\n\r\t\u00e4\u20ac\ud83d\ude00")"),
            "\"\\\"\\\\\\/\\b\\f\\n\\r\\t\u00e4\u20ac\U0001F600\"");
  EXPECT_EQ(run("return cjson.decode('[null]')[1] == cjson.null"), "true");
  EXPECT_EQ(run("return #cjson.decode('\"\\\\u0000\"')"), "1");
  EXPECT_EQ(run("return cjson.decode(' 5\\0garbage')"), "5");
  EXPECT_EQ(run("return cjson.decode(12)"), "12");
}

TEST_F(JsonTest, decodes_numbers_as_strtod_does) {
  EXPECT_EQ(decoded("[0,-0,123456789012345678,1.,0x1F,007,+5,1e2,1E-2,0.1]"),
            "[0,-0,1.2345678901235e+17,1,31,7,5,100,0.01,0.1]");
  EXPECT_EQ(run("return cjson.decode('-Infinity'), cjson.decode('1e999')"), "-inf inf");
  run("cjson.decode_invalid_numbers(false)");
  EXPECT_EQ(decoded("0x1F"), "test:1: Expected value but found invalid number at character 1");
  EXPECT_EQ(decoded("inf"), "test:1: Expected value but found invalid token at character 1");
  EXPECT_EQ(decoded("10.5"), "10.5");
}

TEST_F(JsonTest, says_what_is_wrong_with_json_and_where) {
  const std::pair<const char*, const char*> faults[] = {
      {"", "value but found T_END at character 1"},
      {"[1,]", "value but found T_ARR_END at character 4"},
      {"[1 2]", "comma or array end but found T_NUMBER at character 4"},
      {"{1:2}", "object key string but found T_NUMBER at character 2"},
      {R"({"a":1,})", "object key string but found T_OBJ_END at character 8"},
      {R"({"a" 1})", "colon but found T_NUMBER at character 6"},
      {R"({"a":1 "b"})", "comma or object end but found T_STRING at character 8"},
      {"1 true", "the end but found T_BOOLEAN at character 3"},
      {"nope", "value but found invalid token at character 1"},
      {R"("abc)", "value but found unexpected end of string at character 5"},
      {R"("a\x")", "value but found invalid escape code at character 3"},
      {R"("\u12g4")", "value but found invalid unicode escape code at character 2"},
      {R"("\ud83d")", "value but found invalid unicode escape code at character 2"},
      {R"("\ud83d\u)", "value but found invalid unicode escape code at character 2"},
      {"-", "value but found invalid number at character 1"}};
  for (const auto& [json, fault] : faults)
    EXPECT_EQ(decoded(json), std::string("test:1: Expected ") + fault) << json;
  EXPECT_EQ(run("return (cjson.decode('\\0[]'))"),
            "test:1: JSON parser does not support UTF-16 or UTF-32");
  EXPECT_EQ(run("return (cjson.decode(('['):rep(1001)))"),
            "test:1: Found too many nested data structures (1001) at character 1001");
}

TEST_F(JsonTest, options_return_what_is_set_and_refuse_the_rest) {
  EXPECT_EQ(run("return cjson.encode_sparse_array()"), "false 2 10");
  EXPECT_EQ(run("return cjson.encode_sparse_array(true, 3, 4)"), "true 3 4");
  EXPECT_EQ(run("return cjson.encode_max_depth(), cjson.decode_max_depth(7)"), "1000 7");
  EXPECT_EQ(run("return cjson.encode_keep_buffer(false), cjson.decode_invalid_numbers()"),
            "false true");
  EXPECT_EQ(run("return cjson.encode_invalid_numbers('null')"), "null");
  EXPECT_EQ(
      value_of("cjson.encode_number_precision(15)"),
      "test:1: bad argument #1 to 'encode_number_precision' (expected integer between 1 and 14)");
  EXPECT_EQ(value_of("cjson.encode_keep_buffer('null')"),
            "test:1: bad argument #1 to 'encode_keep_buffer' (invalid option 'null')");
  EXPECT_EQ(value_of("cjson.encode_max_depth(1, 2)"),
            "test:1: bad argument #2 to 'encode_max_depth' (found too many arguments)");
}

TEST_F(JsonTest, options_are_reset_and_each_new_cjson_has_its_own) {
  run("mine = cjson.new() mine.encode_max_depth(5) cjson.encode_number_precision(3)");
  EXPECT_EQ(run("return cjson.encode_max_depth(), mine.encode_max_depth()"), "1000 5");
  reset_json(lua);
  EXPECT_EQ(run("return cjson.encode_number_precision(), cjson._NAME, cjson._VERSION"),
            "14 cjson 2.1.0");
}

// Lua calls finalizers while a library makes strings and tables.
TEST_F(JsonTest, a_finalizer_may_use_the_library_that_is_at_work) {
  EXPECT_EQ(run(R"(
    local is_at_work, calls, keys = false, 0, {}
    for i = 100, 399 do
      keys[#keys + 1] = '"key' .. i .. '":"a\\nb"'
    end
    local text = '{' .. table.concat(keys, ',') .. '}'
    local function finalize()
      if is_at_work then calls = calls + 1 end
      cjson.encode(cjson.decode('{"c\\td":{"e":2},"f":1}'))
      cmsgpack.pack({a = 1, b = {c = 2}})
    end
    for _ = 1, 1000 do
      for _ = 1, 10 do getmetatable(newproxy(true)).__gc = finalize end
      is_at_work = true
      local value = cjson.decode(text)
      local json, message = cjson.encode(value), cmsgpack.pack(value)
      is_at_work = false
      if #json ~= #text or cmsgpack.unpack(message).key399 ~= 'a\nb' then return 'wrong' end
    end
    return calls > 1000 or calls)"),
            "true");
}

}  // namespace
}  // namespace banyan::scripts
