#include "scripts/interpreter.h"

#include <gtest/gtest.h>

namespace banyan::scripts {
namespace {

// Runs scripts without a server: a command is answered by its own words.
class InterpreterTest : public testing::Test, private Host {
 protected:
  std::string run(Bytes text, std::vector<Bytes> keys = {}, std::vector<Bytes> arguments = {}) {
    const auto script = interpreter_.compile(text);
    if (!script) return script.error().reply_line();
    resp::Output output;
    resp::ReplyWriter reply(output, resp::Protocol::resp2);
    new_error_ =
        interpreter_
            .run({.reference = *script, .name = "name", .keys = keys, .arguments = arguments},
                 reply)
            .new_error;
    interpreter_.forget(*script);
    return output.text();
  }

  static constexpr std::size_t kBytesMax = 64UL * 1024 * 1024;
  Interpreter interpreter_{*this, kBytesMax};
  std::string new_error_;
  std::string log_;
  std::string reply_ = "+OK\r\n";
  std::vector<std::string> words_;
  int interrupts_ = 0;
  std::size_t bytes_with_reply_ = 0;

 private:
  Result<> run_command(std::span<const Bytes> words, resp::Protocol, resp::Output& reply) override {
    words_.assign(words.begin(), words.end());
    if (words[0] == "refused") return fail("This Redis command is not allowed from script");
    if (words[0] == "interrupt") interpreter_.interrupt();
    reply.append(reply_);
    bytes_with_reply_ = interpreter_.memory_bytes();
    return {};
  }
  Result<bool> may_run(std::span<const Bytes> words) override {
    if (words[0] == "unknown") return fail("unknown");
    return words[0] == "get";
  }
  void log(LogLevel, Bytes text) override { log_ = text; }
  void set_logging(bool) override {}
  double seconds() const override { return 0.5; }
  Result<> on_interrupt() override {
    ++interrupts_;
    return fail("Script killed by user with SCRIPT KILL...");
  }
};

TEST_F(InterpreterTest, values_become_replies) {
  EXPECT_EQ(run("return 1.9"), ":1\r\n");
  EXPECT_EQ(run("return 'a\\r\\nb'"), "$4\r\na\r\nb\r\n");
  EXPECT_EQ(run("return true"), ":1\r\n");
  EXPECT_EQ(run("return false"), "$-1\r\n");
  EXPECT_EQ(run("return"), "$-1\r\n");
  EXPECT_EQ(run("return {1,2,nil,4}"), "*2\r\n:1\r\n:2\r\n");
  EXPECT_EQ(run("return {KEYS[1],ARGV[2],#KEYS}", {"k"}, {"a", "b"}),
            "*3\r\n$1\r\nk\r\n$1\r\nb\r\n:1\r\n");
  EXPECT_EQ(run("return {ok='fine'}"), "+fine\r\n");
  EXPECT_EQ(run("return {err='BAD thing'}"), "-BAD thing\r\n");
  EXPECT_EQ(new_error_, "BAD thing");
  EXPECT_EQ(run("return {double=1.5}"), "$3\r\n1.5\r\n");
  EXPECT_EQ(run("return {map={a=1}}"), "*2\r\n$1\r\na\r\n:1\r\n");
  EXPECT_TRUE(run("local a={} a[1]=a return a").ends_with("-ERR reached lua stack limit\r\n"));
}

TEST_F(InterpreterTest, replies_become_values) {
  const auto value = [&](Bytes reply, Bytes expression) {
    reply_ = reply;
    return run(std::string("local r=redis.call('x') return tostring(").append(expression) + ")");
  };
  EXPECT_EQ(value("$3\r\nabc\r\n", "r"), "$3\r\nabc\r\n");
  EXPECT_EQ(value("$-1\r\n", "r"), "$5\r\nfalse\r\n");
  EXPECT_EQ(value(":42\r\n", "r+1"), "$2\r\n43\r\n");
  EXPECT_EQ(value("*2\r\n:1\r\n*1\r\n+OK\r\n", "r[2][1].ok"), "$2\r\nOK\r\n");
  EXPECT_EQ(value("%1\r\n$1\r\na\r\n,1.5\r\n", "r.map.a.double"), "$3\r\n1.5\r\n");
  EXPECT_EQ(value("~1\r\n$1\r\na\r\n", "r.set.a"), "$4\r\ntrue\r\n");
  EXPECT_EQ(value("=5\r\ntxt:a\r\n", "r.verbatim_string.string"), "$1\r\na\r\n");
  EXPECT_EQ(value("|1\r\n+k\r\n+v\r\n_\r\n", "r"), "$3\r\nnil\r\n");
}

TEST_F(InterpreterTest, numbers_are_words_with_all_their_digits) {
  (void)run("redis.call('set', 12345678901234, 0.1, 1e100, -3)");
  EXPECT_EQ(words_, (std::vector<std::string>{"set", "12345678901234", "0.1", "1e+100", "-3"}));
}

TEST_F(InterpreterTest, errors_tell_where_they_happened) {
  EXPECT_EQ(run("\nlocal x = nil + 1"),
            "-ERR user_script:2: attempt to perform arithmetic on a nil value script: name, on "
            "@user_script:2.\r\n");
  EXPECT_FALSE(new_error_.empty());
  reply_ = "-WRONGTYPE no\r\n";
  EXPECT_EQ(run("redis.call('x')"), "-WRONGTYPE no script: name, on @user_script:1.\r\n");
  EXPECT_TRUE(new_error_.empty());
  EXPECT_EQ(run("\nreturn redis.call('x')"), "-WRONGTYPE no script: name, on @user_script:2.\r\n");
  EXPECT_EQ(run("local call = redis.call return call('x')"),
            "-WRONGTYPE no script: name, on @user_script:1.\r\n");
  EXPECT_EQ(run("return redis.pcall('x')"), "-WRONGTYPE no\r\n");
  EXPECT_EQ(run("return redis.pcall('refused').err"),
            "$49\r\nERR This Redis command is not allowed from script\r\n");
  EXPECT_EQ(run("return select(2, pcall(redis.call, 'x'))"), "$12\r\nWRONGTYPE no\r\n");
  EXPECT_TRUE(run("return +").starts_with("ERR Error compiling script (new function): "));
  EXPECT_TRUE(run("redis.call()").starts_with("-ERR Please specify at least one argument"));
  EXPECT_TRUE(run("redis.call('x', {})").starts_with("-ERR Lua redis lib command arguments must"));
}

TEST_F(InterpreterTest, nothing_can_be_changed_for_other_scripts) {
  constexpr Bytes kReadOnly = "Attempt to modify a readonly table";
  for (const Bytes text :
       {"x = 1", "redis = 1", "redis.call = 1", "string.len = 1", "_G.x = 1", "KEYS = {}",
        "setmetatable(_G, {})", "getmetatable(_G).__index = {}", "rawset(redis, 'a', 1)",
        "table.insert(redis, 1)", "table.sort(redis)", "table.remove(_G)", "cjson.encode = nil",
        "getmetatable('').__index = {}", "getmetatable('').__index.len = nil", "math.random = nil"})
    EXPECT_NE(run(text).find(kReadOnly), std::string::npos) << text << ": " << run(text);
  (void)run("for name, value in pairs(redis) do if name == 'call' then value = nil end end");
  (void)run("local _, all = pairs(redis) all.call = nil");
  EXPECT_EQ(run("return redis.call('x')"), "+OK\r\n");
  EXPECT_EQ(run("return (function() local n = 0 for _ in pairs(redis) do n = n + 1 end "
                "return n > 20 end)()"),
            ":1\r\n");
}

TEST_F(InterpreterTest, what_leads_out_of_the_sandbox_is_missing) {
  for (const std::string name : {"print", "dofile", "loadfile", "require", "package", "io", "debug",
                                 "module", "newproxy", "getfenv", "setfenv", "undefined"})
    EXPECT_NE(run("return " + name)
                  .find("Script attempted to access nonexistent global variable '" + name + "'"),
              std::string::npos)
        << name;
  EXPECT_EQ(run("return (loadstring(string.dump(loadstring('return 1'))))"), "$-1\r\n");
  EXPECT_EQ(run("return (loadstring('\\27LuaQ'))"), "$-1\r\n");
  EXPECT_EQ(run("return loadstring('return KEYS[1]')()", {"k"}), "$1\r\nk\r\n");
}

TEST_F(InterpreterTest, loaded_code_is_in_the_sandbox_whichever_function_loads_it) {
  for (const std::string loader :
       {"loadstring(code)", "select(2, pcall(loadstring, code))",
        "table.foreach({[code] = 'name'}, loadstring)",
        "coroutine.wrap(function() return loadstring(code) end)()",
        "load(function() local piece = code code = nil return piece end)"}) {
    const auto run_loaded = [&](Bytes code) {
      return run("local code = ARGV[1] return (" + loader + ")()", {"k"}, {code});
    };
    EXPECT_EQ(run_loaded("return KEYS[1]"), "$1\r\nk\r\n") << loader;
    EXPECT_NE(run_loaded("return dofile").find("nonexistent global"), std::string::npos) << loader;
    EXPECT_NE(run_loaded("string.upper = nil").find("readonly"), std::string::npos) << loader;
  }
}

// Each must be judged before scripts get it.
TEST_F(InterpreterTest, the_libraries_of_lua_have_only_known_functions) {
  const auto names_in = [&](const std::string& library) {
    const std::string reply = run("local all = {} for name in pairs(" + library +
                                  ") do all[#all + 1] = name end table.sort(all) "
                                  "return {ok = table.concat(all, ' ')}");
    return reply.substr(1, reply.size() - 3);
  };
  EXPECT_EQ(names_in("table"), "concat foreach foreachi getn insert maxn remove setn sort");
  EXPECT_EQ(names_in("string"),
            "byte char dump find format gfind gmatch gsub len lower match rep reverse sub upper");
  EXPECT_EQ(names_in("coroutine"), "create resume running status wrap yield");
}

TEST_F(InterpreterTest, no_metamethod_runs_after_the_script) {
  const std::string table = "setmetatable({err = 'X y'}, {__index = function() error('z') end})";
  EXPECT_EQ(run("return " + table), "-X y\r\n");
  EXPECT_TRUE(run("error(" + table + ")").starts_with("-X y"));
}

TEST_F(InterpreterTest, a_reply_without_end_is_an_error) {
  for (const Bytes text :
       {"local t = {} for i = 1, 60 do t = {t, t} end return t",
        "local t = {} t[1], t[2] = t, t return t",
        "local t, s = {}, ('x'):rep(1e6) for i = 1, 1e5 do t[i] = s end return t"})
    EXPECT_EQ(run(text), "-ERR the reply of the script is too large\r\n") << text;
}

TEST_F(InterpreterTest, long_functions_of_the_table_library_can_be_ended) {
  for (const std::string call :
       {"table.insert({}, -2147483647, 1)", "table.remove(many, 1)", "table.sort(many)",
        "table.foreach(many, math.randomseed)", "table.foreachi(many, math.randomseed)"})
    EXPECT_TRUE(run("local many = {} for i = 1, 1000001 do many[i] = -i end "
                    "redis.call('interrupt') " +
                    call)
                    .contains("killed"))
        << call;
}

TEST_F(InterpreterTest, nothing_that_catches_errors_keeps_a_script_from_ending) {
  for (const std::string call :
       {"coroutine.resume(coroutine.create(spin))", "pcall(coroutine.wrap(spin))", "load(spin)",
        "xpcall(error, spin)", "redis.call('interrupt') branch(100)"})
    EXPECT_TRUE(run("local function spin() redis.call('interrupt') while true do end end "
                    "local function branch(n) for i = 1, n > 0 and 2 or 0 do "
                    "coroutine.wrap(branch)(n - 1) end end "
                    "while true do " +
                    call + " end")
                    .contains("killed"))
        << call;
}

TEST_F(InterpreterTest, garbage_does_not_exhaust_the_memory) {
  EXPECT_EQ(run("local kept, long = {}, ('x'):rep(1e5) for i = 1, 1e5 do kept[i] = {} end "
                "for i = 1, 1500 do local garbage = long .. i end return 1"),
            ":1\r\n");
}

TEST_F(InterpreterTest, byte_code_is_no_script) {
  const std::string reply = run("return string.dump(function() return 1 end)");
  EXPECT_TRUE(run(reply.substr(reply.find('\33'))).contains("unexpected symbol"));
  EXPECT_EQ(run("return (load(string.dump(function() end):gmatch('.')))"), "$-1\r\n");
}

TEST_F(InterpreterTest, long_brackets_may_contain_an_opening_one) {
  EXPECT_EQ(run("--[[ [[ ]] return '[[' .. [[a[[]=]b]=]] .. [=[[[]=]"), "$13\r\n[[a[[]=]b]=[[\r\n");
}

TEST_F(InterpreterTest, similar_strings_stay_unique_while_garbage_is_collected) {
  EXPECT_EQ(run("for _, size in ipairs{1, 100, 600} do local pad, t = ('x'):rep(size), {} "
                "for i = 1, 20000 do t[pad .. i % 5000 .. pad] = i % 3 > 0 and i or nil end "
                "for key, i in pairs(t) do assert(key == pad .. i % 5000 .. pad and i > 15000) end "
                "end return 1"),
            ":1\r\n");
}

TEST_F(InterpreterTest, arguments_of_a_coroutine_may_exhaust_the_memory) {
  for (const std::string body :
       {"all[i] = coroutine.wrap(wait) all[i](unpack({}, 1, 7000))",
        "all[i] = coroutine.create(wait) assert(coroutine.resume(all[i], unpack({}, 1, 7000)))"})
    EXPECT_TRUE(run("local all, wait = {}, function(...) coroutine.yield((...)) end "
                    "for i = 1, 1e4 do " +
                    body + " end")
                    .contains("not enough memory"))
        << body;
}

TEST_F(InterpreterTest, replies_and_arguments_are_counted_and_do_not_outlive_the_script) {
  const std::string large(8'000'000, 'x');
  reply_ = "$8000000\r\n" + large + "\r\n";
  EXPECT_EQ(run("return #redis.call('x')"), ":8000000\r\n");
  EXPECT_GT(bytes_with_reply_, large.size());
  EXPECT_EQ(run("return #cjson.encode(ARGV[1])", {}, {large}), ":8000002\r\n");
  EXPECT_LT(interpreter_.memory_bytes(), 1'000'000U);
  EXPECT_TRUE(run("local t = {} for i = 1, 20 do t[i] = ARGV[1] end cjson.encode(t)", {}, {large})
                  .contains("not enough memory"));
}

TEST_F(InterpreterTest, escapes_are_those_of_lua_5_1) {
  EXPECT_EQ(run(R"(return 'a\.b\-\/\x41\65\n\\.' .. "\z" .. [[\.]] -- '\.)"),
            "$15\r\na.b-/x41A\n\\.z\\.\r\n");
  EXPECT_EQ(run("return loadstring(ARGV[1])()", {}, {R"(return '\.')"}), "$1\r\n.\r\n");
  EXPECT_EQ(run("return math.mod(7, 4)"), ":3\r\n");
}

TEST_F(InterpreterTest, memory_is_limited_and_given_back) {
  const std::string reply = run("local t = {} while true do t[#t+1] = ('x'):rep(1e6) .. #t end");
  EXPECT_NE(reply.find("not enough memory"), std::string::npos) << reply;
  EXPECT_LT(interpreter_.memory_bytes(), kBytesMax / 4);
  EXPECT_TRUE(run("local s = (' '):rep(1e6) load(function() return s end)").contains("memory"));
  EXPECT_NE(run("local function f() return f() + 1 end f()").find("stack overflow"),
            std::string::npos);
  for (const Bytes recursion :
       {"local function f() return (string.gsub('a', '.', f)) end return f()",
        "local function f() return coroutine.wrap(function() return f() end)() end return f()",
        "local function f() table.sort({1, 2}, f) end f()",
        "local function f() local _, text = pcall(f) error(text) end f()",
        "local function f() return select(2, coroutine.resume(coroutine.create(f))) end "
        "error(f())"})
    EXPECT_NE(run(recursion).find("stack overflow"), std::string::npos) << recursion;
  EXPECT_EQ(run("return 1"), ":1\r\n");
}

TEST_F(InterpreterTest, an_ended_script_cannot_go_on_behind_pcall) {
  const std::string reply =
      run("while true do pcall(function() redis.call('interrupt') while true do end end) end");
  EXPECT_NE(reply.find("Script killed by user"), std::string::npos) << reply;
  EXPECT_GT(interrupts_, 1);
  EXPECT_NE(run("xpcall(function() redis.call('interrupt') while true do end end, "
                "function() while true do end end)")
                .find("Script killed by user"),
            std::string::npos);
  EXPECT_EQ(run("return 1"), ":1\r\n");
}

TEST_F(InterpreterTest, a_library_registers_functions_and_nothing_else) {
  const auto load = [&](Bytes text) { return interpreter_.load_library(text); };
  const auto functions = load(
      "local n = 0\n"
      "redis.register_function('f', function(keys, args) n = n + 1 return {n, keys[1], args[1]} "
      "end)"
      "redis.register_function{function_name='g', callback=function() return redis.call('x') end, "
      "flags={'no-writes'}, description='reads'}");
  ASSERT_TRUE(functions) << functions.error().text();
  ASSERT_EQ(functions->size(), 2U);
  EXPECT_EQ((*functions)[1].description, "reads");
  EXPECT_TRUE(has((*functions)[1].traits, Trait::no_writes));
  const std::vector<Bytes> keys{"k"}, arguments{"a"};
  for (const char* const expected :
       {"*3\r\n:1\r\n$1\r\nk\r\n$1\r\na\r\n", "*3\r\n:2\r\n$1\r\nk\r\n$1\r\na\r\n"}) {
    resp::Output output;
    resp::ReplyWriter reply(output, resp::Protocol::resp2);
    (void)interpreter_.run({.reference = functions->front().reference,
                            .is_function = true,
                            .name = "f",
                            .keys = keys,
                            .arguments = arguments},
                           reply);
    EXPECT_EQ(output.text(), expected);
  }
  for (const auto& [text, error] :
       {std::pair("redis.call('x')", "nonexistent global variable 'call'"),
        std::pair("return math.random()", "nonexistent global variable 'math'"),
        std::pair("return 1", "No functions registered"),
        std::pair("redis.register_function('f')", "calling redis.register_function with a single"),
        std::pair("redis.register_function('a b', function() end)", "names can only contain"),
        std::pair("return +", "Error compiling function")}) {
    const auto failed = load(text);
    ASSERT_FALSE(failed);
    EXPECT_NE(failed.error().text().find(error), Bytes::npos) << failed.error().text();
  }
  EXPECT_NE(run("redis.register_function('f', function() end)").find("register_function"),
            std::string::npos);
}

}  // namespace
}  // namespace banyan::scripts
