#include "scripts/interpreter.h"

#include <fmt/core.h>
#include <algorithm>
#include <cstdlib>

#include "base/check.h"
#include "data/encodings/allocation_class.h"
#include "scripts/libraries/libraries.h"
#include "scripts/loading.h"
#include "scripts/sandbox.h"
#include "scripts/server_library.h"
#include "scripts/values.h"

namespace banyan::scripts {

namespace {

// The interval is short, because one instruction may copy a string of many megabytes.
constexpr int kInstructionsPerHook = 200;

// Lua's collector does a fixed amount of work for each new object. It cannot keep up when the
// objects are long strings, and their garbage alone would reach the limit. A full collection is
// therefore scheduled for when the memory has doubled or is halfway to the limit, but not for small
// amounts.
void plan_full_collection(RunState& state) {
  const std::size_t limit = state.memory_limit;
  const std::size_t used = std::min(state.memory_bytes.load(std::memory_order_relaxed), limit);
  state.full_collection_at = used + std::max(limit / 16, std::min(used, (limit - used) / 2));
}

}  // namespace

// This counts the allocator's size classes, since `maxmemory` must exclude exactly that amount.
void* Interpreter::allocate(void* state, void* block, std::size_t old_size, std::size_t new_size) {
  if (block == nullptr && new_size == 0) return nullptr;  // Lua frees the absent parts of a table
  RunState& run = *static_cast<RunState*>(state);
  const auto taken = [](std::size_t size) {
    return size == 0 ? 0 : encodings::allocation_class(size);
  };
  const std::size_t bytes =
      run.memory_bytes.load(std::memory_order_relaxed) - taken(old_size) + taken(new_size);
  if (new_size > old_size && bytes > run.memory_limit) return nullptr;
  void* result = nullptr;
  if (new_size == 0) {
    std::free(block);
  } else {
    result = block == nullptr ? std::malloc(new_size) : std::realloc(block, new_size);
    if (result == nullptr) return nullptr;
  }
  run.memory_bytes.store(bytes, std::memory_order_relaxed);
  return result;
}

int Interpreter::open(lua_State* lua) {
  push_server(lua);
  push_server_for_registration(lua);
  open_sandbox(lua);
  return lua_gettop(lua);
}

Interpreter::Interpreter(Host& host, std::size_t bytes_max, unsigned random_sequence)
    : state_(host, random_sequence), bytes_max_(bytes_max), lua_(new_state(allocate, &state_)) {
  lua_atpanic(lua_, [](lua_State*) -> int { CHECK(false && "a Lua error outside of a script"); });
  lua_pushcfunction(lua_, open);
  const int status = lua_pcall(lua_, 0, LUA_MULTRET, 0);
  CHECK(status == 0 && lua_gettop(lua_) == kSandboxEnd);
  lua_sethook(lua_, on_hook, LUA_MASKCOUNT, kInstructionsPerHook);  // coroutines inherit it
}

Interpreter::~Interpreter() { lua_close(lua_); }

Result<Interpreter::Reference> Interpreter::compile(Bytes code) {
  if (!push_compiled(lua_, code, "@user_script")) {
    const std::string text = lua_tostring(lua_, -1);
    clean_up();
    return fail("Error compiling script (new function): " + text);
  }
  return luaL_ref(lua_, LUA_REGISTRYINDEX);
}

void Interpreter::forget(Reference reference) { luaL_unref(lua_, LUA_REGISTRYINDEX, reference); }

Result<std::vector<Function>> Interpreter::load_library(Bytes code) {
  if (!push_compiled(lua_, code, "@user_function")) {
    const std::string text = lua_tostring(lua_, -1);
    clean_up();
    return fail("Error compiling function: " + text);
  }
  lua_pushvalue(lua_, kFunctionEnvironment);
  lua_setfenv(lua_, -2);
  std::vector<Function> functions;
  state_.registered = &functions;
  lua_pushvalue(lua_, kRegistrationGlobals);
  lua_setfield(lua_, kFunctionMetatable, "__index");
  const int status = call_function(0, 0);
  lua_pushvalue(lua_, kFunctionGlobals);
  lua_setfield(lua_, kFunctionMetatable, "__index");
  state_.registered = nullptr;
  std::string wrong;
  if (status != 0) {
    if (lua_istable(lua_, -1)) push_raw_field(lua_, "err");
    const char* const text = lua_tostring(lua_, -1);
    wrong = fmt::format("Error registering functions: {}", text == nullptr ? "no text" : text);
  } else if (functions.empty()) {
    wrong = "No functions registered";
  }
  clean_up();
  if (wrong.empty()) return functions;
  for (const Function& function : functions) forget(function.reference);
  return fail(std::move(wrong));
}

void Interpreter::push_words(std::span<const Bytes> words) {
  push_list_for(lua_, words.size());
  for (std::size_t i = 0; i < words.size(); ++i) {
    lua_pushlstring(lua_, words[i].data(), words[i].size());
    lua_rawseti(lua_, -2, static_cast<int>(i + 1));
  }
}

// Calls the function on the stack under the memory limit for scripts.
int Interpreter::call(int argument_count, int result_count) {
  state_.memory_limit = run_bytes_max_;
  plan_full_collection(state_);
  const int status = lua_pcall(lua_, argument_count, result_count, kErrorHandler);
  state_.memory_limit = RunState::kUnlimited;
  state_.is_interrupted.store(false, std::memory_order_relaxed);
  return status;
}

// Code that the function loads or starts gets the environment of functions too.
int Interpreter::call_function(int argument_count, int result_count) {
  const auto use = [this](int environment) {
    lua_pushvalue(lua_, environment);
    lua_replace(lua_, LUA_GLOBALSINDEX);
  };
  use(kFunctionEnvironment);
  const int status = call(argument_count, result_count);
  use(kScriptEnvironment);
  return status;
}

Interpreter::Outcome Interpreter::run(const Run& run, resp::ReplyWriter& reply) {
  CHECK(lua_gettop(lua_) == kSandboxEnd);
  state_.protocol = resp::Protocol::resp2;
  run_bytes_max_ = std::min(bytes_max_, run.bytes_max);
  int status = 0;
  if (run.is_function) {
    lua_rawgeti(lua_, LUA_REGISTRYINDEX, run.reference);
    push_words(run.keys);
    push_words(run.arguments);
    status = call_function(2, 1);
  } else {
    push_words(run.keys);
    lua_setfield(lua_, kScriptGlobals, "KEYS");
    push_words(run.arguments);
    lua_setfield(lua_, kScriptGlobals, "ARGV");
    lua_rawgeti(lua_, LUA_REGISTRYINDEX, run.reference);
    status = call(0, 1);
  }
  Outcome outcome;
  if (status == 0) {
    // A value stays below this limit unless it refers to the same tables or strings many times.
    const std::size_t effort_max = run_bytes_max_ + 8 * memory_bytes();
    Written written =
        write_value(lua_, reply, state_.protocol == resp::Protocol::resp3, effort_max);
    outcome = {written.is_error, std::move(written.new_error)};
  } else {
    const bool is_counted = lua_istable(lua_, -1) && is_counted_error(lua_);
    std::string line = error_line(run.name);
    reply.error(line);
    outcome.has_failed = true;
    if (!is_counted) outcome.new_error = std::move(line);
  }
  run_bytes_max_ = bytes_max_;
  clean_up();
  return outcome;
}

// Resets the state after a script. If the script has left much garbage, it is collected at once.
void Interpreter::clean_up() {
  constexpr std::size_t kWordsKept = 256;
  lua_settop(lua_, kSandboxEnd);
  reset_json(lua_);
  state_.scratch.clear();
  if (state_.words.capacity() > kWordsKept || state_.numbers.size() > kWordsKept) [[unlikely]] {
    state_.words = decltype(state_.words)();
    state_.numbers = decltype(state_.numbers)();
  }
  if (memory_bytes() > collected_above_) [[unlikely]]
    collect();
}

// This collects repeatedly, because Lua's own buffers shrink only by half in each collection.
void Interpreter::collect() {
  for (const char* const name : {"KEYS", "ARGV"}) {
    lua_pushboolean(lua_, 0);
    lua_setfield(lua_, kScriptGlobals, name);
  }
  std::size_t before = 0;
  do {
    before = memory_bytes();
    lua_gc(lua_, LUA_GCCOLLECT, 0);
  } while (memory_bytes() < before - before / 8);
  collected_above_ = std::max(kCollectedMin, 2 * memory_bytes());
}

// "ERR user_script:1: what is wrong script: 5d41..., on @user_script:1."
std::string Interpreter::error_line(std::string_view name) {
  if (!lua_istable(lua_, -1)) {
    const char* const text = lua_tostring(lua_, -1);
    return fmt::format("ERR Error running script {}, {:.100}", name,
                       text == nullptr ? "execution failure" : text);
  }
  const auto field = [this](const char* key) {
    push_raw_field(lua_, key);
    std::string text = lua_isstring(lua_, -1) != 0 ? lua_tostring(lua_, -1) : "";
    lua_pop(lua_, 1);
    return text;
  };
  std::string text = field("err");
  if (text.empty()) text = "ERR unknown error";
  const std::string source = field("source"), line = field("line");
  if (source.empty() || line.empty()) return text;
  return fmt::format("{} script: {}, on {}:{}.", text, name, source, line);
}

// A script that is being killed stays interrupted, so any function that catches the error raises it
// again (see control_flow.h).
void Interpreter::on_hook(lua_State* lua, lua_Debug* where) {
  RunState& state = state_of(lua);
  // Do not collect for call_hook(), whose caller may be iterating over a table with weak
  // references.
  if (where != nullptr &&
      state.memory_bytes.load(std::memory_order_relaxed) > state.full_collection_at) {
    lua_gc(lua, LUA_GCCOLLECT, 0);
    plan_full_collection(state);
  }
  if (!state.is_interrupted.load(std::memory_order_relaxed) ||
      !state.is_interrupted.exchange(false))
    return;
  const Result<> may_continue = state.host->on_interrupt();
  if (may_continue) return;
  state.is_interrupted.store(true);
  luaL_checkstack(lua, 4, "the script is being ended");
  push_error(lua, may_continue.error().reply_line(), false);
  lua_error(lua);
}

}  // namespace banyan::scripts
