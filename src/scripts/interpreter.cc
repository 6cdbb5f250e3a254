#include "scripts/interpreter.h"

#include <fmt/core.h>
#include <algorithm>
#include <cstdlib>

#include "base/check.h"
#include "data/encodings/allocation_class.h"
#include "scripts/escapes.h"
#include "scripts/libraries/libraries.h"
#include "scripts/sandbox.h"
#include "scripts/server_library.h"
#include "scripts/tail_calls.h"
#include "scripts/values.h"

namespace banyan::scripts {

namespace {

constexpr std::size_t kUnlimited = ~std::size_t{0};

}  // namespace

// Counts what the allocator sets aside, since `maxmemory` leaves exactly that out.
void* Interpreter::allocate(void* state, void* block, std::size_t old_size, std::size_t new_size) {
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
  } else if (result = std::realloc(block, new_size); result == nullptr) {
    return nullptr;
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

Interpreter::Interpreter(Host& host, std::size_t bytes_max, unsigned worker)
    : state_(*this, host, worker),
      bytes_max_(bytes_max),
      lua_(lua_newstate(allocate, static_cast<RunState*>(&state_))) {
  CHECK(lua_ != nullptr);
  lua_atpanic(lua_, [](lua_State*) -> int { CHECK(false && "a Lua error outside of a script"); });
  lua_pushcfunction(lua_, open);
  const int status = lua_pcall(lua_, 0, LUA_MULTRET, 0);
  CHECK(status == 0 && lua_gettop(lua_) == kSandboxEnd);
}

Interpreter::~Interpreter() { lua_close(lua_); }

// Leaves the function on the stack, or the text of an error. Nothing is collected meanwhile: what
// the parser holds is safe whatever it has forgotten to protect.
bool Interpreter::load_code(Bytes text, const char* name) {
  const std::string code = without_tail_calls(with_plain_escapes(text));
  lua_gc(lua_, LUA_GCSTOP, 0);
  const int status = luaL_loadbufferx(lua_, code.data(), code.size(), name, "t");
  lua_gc(lua_, LUA_GCRESTART, 0);
  return status == 0;
}

Result<Interpreter::Reference> Interpreter::compile(Bytes code) {
  if (!load_code(code, "@user_script")) {
    const std::string text = lua_tostring(lua_, -1);
    lua_settop(lua_, kSandboxEnd);
    return fail("Error compiling script (new function): " + text);
  }
  return luaL_ref(lua_, LUA_REGISTRYINDEX);
}

void Interpreter::forget(Reference reference) { luaL_unref(lua_, LUA_REGISTRYINDEX, reference); }

Result<std::vector<Function>> Interpreter::load_library(Bytes code) {
  if (!load_code(code, "@user_function")) {
    const std::string text = lua_tostring(lua_, -1);
    lua_settop(lua_, kSandboxEnd);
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
  lua_settop(lua_, kSandboxEnd);
  if (wrong.empty()) return functions;
  for (const Function& function : functions) forget(function.reference);
  return fail(std::move(wrong));
}

void Interpreter::push_words(std::span<const Bytes> words) {
  lua_createtable(lua_, static_cast<int>(words.size()), 0);
  for (std::size_t i = 0; i < words.size(); ++i) {
    lua_pushlstring(lua_, words[i].data(), words[i].size());
    lua_rawseti(lua_, -2, static_cast<int>(i + 1));
  }
}

// Calls what is on the stack, within the limits of scripts.
int Interpreter::call(int argument_count, int result_count) {
  state_.memory_limit = bytes_max_;
  const int status = lua_pcall(lua_, argument_count, result_count, kErrorHandler);
  state_.memory_limit = kUnlimited;
  if (std::exchange(was_interrupted_, false)) hook(false);
  return status;
}

// What it loads or starts meanwhile gets the environment of functions, too.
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
  state_.depth = 0;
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
    // Without tables or strings that it holds many times, a value stays below that.
    const std::size_t effort_max = bytes_max_ + 8 * memory_bytes();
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
  lua_settop(lua_, kSandboxEnd);
  reset_json(lua_);
  if (memory_bytes() > collected_above_) [[unlikely]]
    collect();
  return outcome;
}

// What a script leaves behind goes at once if it is much. Lua's own buffers shrink by half each
// time.
void Interpreter::collect() {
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
  if (text.empty()) text = "ERR the script raised a table without a text in its field 'err'";
  // A function that ended by calling ours is forgotten (tail_calls.h).
  const std::string source = field("source"), line = field("line");
  if (source.starts_with('@'))
    return text + fmt::format(" script: {}, on {}:{}.", name, source, line);
  text += fmt::format(" script: {}.", name);
  return text;
}

void Interpreter::hook(bool on) {
  while (hook_lock_.test_and_set(std::memory_order_acquire)) {
  }
  lua_sethook(lua_, on ? on_hook : nullptr, on ? LUA_MASKCOUNT : 0, on ? 1 : 0);
  hook_lock_.clear(std::memory_order_release);
}

void Interpreter::interrupt() { hook(true); }

// Until the script has ended, the hook comes again before each instruction: no pcall() in it can go
// on after the error.
void Interpreter::on_hook(lua_State* lua, lua_Debug* /*where*/) {
  Interpreter& self = static_cast<State&>(state_of(lua)).owner;
  self.was_interrupted_ = true;
  if (const Result<> goes_on = self.state_.host.on_interrupt(); !goes_on) {
    push_error(lua, goes_on.error().reply_line(), false);
    lua_error(lua);
  }
  self.hook(false);
}

}  // namespace banyan::scripts
