#include "dispatch/scripts.h"

#include <fmt/core.h>
#include <algorithm>

#include "commands/keys.h"
#include "commands/linked_keys.h"
#include "commands/lone_commands.h"
#include "dispatch/admission.h"
#include "dispatch/monitor.h"
#include "dispatch/rights.h"
#include "scripts/declared_keys.h"

namespace banyan::dispatch {

using commands::Call;
using commands::CommandSpec;
using commands::Flag;
using commands::Found;
using commands::has;
using commands::runs_alone;
using commands::Session;
using scripts::Trait;

namespace {

constexpr std::string_view kNoScript = "NOSCRIPT No matching script. Please use EVAL.";

bool is_read_only(const CommandSpec& spec) { return has(spec.flags, Flag::readonly); }

// A disabled library may be the one that had the function.
std::unexpected<Error> function_not_found(const scripts::FunctionLibraries& libraries) {
  for (const auto& [name, library] : libraries.all())
    if (library->is_disabled()) return fail("Function not found. " + library->warning());
  return fail("Function not found");
}

}  // namespace

// Before it runs the next script, this worker drops the scripts and functions that the node has
// removed.
void Scripts::forget_old() {
  if (generation_ != shared_.script_cache.generation()) {
    generation_ = shared_.script_cache.generation();
    std::erase_if(by_digest_, [this](const auto& each) {
      const Program& program = each.second;
      if (!program.script->is_dropped) return false;
      interpreter().forget(program.reference);
      by_text_.erase(program.script->text);
      return true;
    });
  }
  if (function_generation_ == shared_.functions.generation()) return;
  function_generation_ = shared_.functions.generation();
  functions_.clear();
}

void Scripts::free_flushed() {
  if (is_running() || interpreter_.memory_bytes() == 0) return;
  forget_old();
  interpreter().collect();
}

void Scripts::forget_old_libraries() {
  if (!is_running()) shared_.compiled_functions.forget_old(*this, shared_.functions);
}

Result<const Scripts::Program*> Scripts::find(const Found& found, std::span<const Bytes> words) {
  forget_old();
  if (found.spec->name.starts_with("evalsha")) return find_digest(words[1]);
  if (found.spec->name.starts_with("eval")) return find_text(words[1], false);
  return find_function(lower(words[1]));
}

Result<const Scripts::Program*> Scripts::find_function(const std::string& name) {
  if (const auto known = functions_.find(name); known != functions_.end()) return &known->second;
  const scripts::Library* const library = shared_.functions.owner_of(name);
  if (library == nullptr) return function_not_found(shared_.functions);
  std::size_t place = 0;
  for (const scripts::Function& function : library->functions)
    functions_[lower(function.name)] = {.script = nullptr,
                                        .library = shared_.functions.all().at(library->name),
                                        .place = place++,
                                        .traits = function.traits,
                                        .is_function = true,
                                        .name = function.name};
  return &functions_.at(name);
}

// Called when the program is about to run and its locks are held.
Result<scripts::Interpreter::Reference> Scripts::prepare(const Program& program) {
  if (!program.is_function) {
    shared_.script_cache.note_use(*program.script);
    return program.reference;
  }
  CHECK(!shared_.keyspace.is_threaded() || shared_.gate.is_alone(worker_));
  forget_old_libraries();
  scripts::CompiledFunctions& compiled = shared_.compiled_functions;
  if (compiled.find(program.library) == nullptr) {
    begin(scripts::RunningScript::Kind::library);
    Result<> result = compiled.compile(*this, program.library);
    end();
    TRY_DO(std::move(result));
  }
  return compiled.find(program.library)->at(program.place).reference;
}

Result<const Scripts::Program*> Scripts::find_text(Bytes text, bool is_kept) {
  const auto known = by_text_.find(text);
  if (known != by_text_.end() && !is_kept) return known->second;
  TRY(const scripts::Source source, scripts::read_script(text));
  scripts::Script script{
      .digest = scripts::script_digest(text),
      .text = std::string(text),
      .traits = source.traits,
      .declares_keys = shared_.keyspace.is_threaded() &&
                       scripts::uses_only_declared_keys(shared_.registry, source.code)};
  if (known == by_text_.end()) {
    TRY(const int reference, interpreter().compile(source.code));
    const auto added = shared_.script_cache.add(std::move(script), is_kept);
    return &remember(added, reference);
  }
  (void)shared_.script_cache.add(std::move(script), is_kept);
  return known->second;
}

Result<const Scripts::Program*> Scripts::find_digest(Bytes digest) {
  const auto known = by_digest_.find(digest);
  if (known != by_digest_.end()) return &known->second;
  const std::shared_ptr<const scripts::CachedScript> script = shared_.script_cache.find(digest);
  if (script == nullptr) return fail(Errc::custom, std::string(kNoScript));
  if (const auto other_case = by_digest_.find(script->digest); other_case != by_digest_.end())
    return &other_case->second;
  TRY(const scripts::Source source, scripts::read_script(script->text));
  TRY(const int reference, interpreter().compile(source.code));
  return &remember(script, reference);
}

const Scripts::Program& Scripts::remember(
    const std::shared_ptr<const scripts::CachedScript>& script,
    scripts::Interpreter::Reference reference) {
  const auto [place, is_new] = by_digest_.emplace(script->digest, Program{.script = script,
                                                                          .reference = reference,
                                                                          .traits = script->traits,
                                                                          .name = script->digest});
  CHECK(is_new);
  place->second.declares_keys = script->declares_keys;
  by_text_.emplace(script->text, &place->second);
  return place->second;
}

Result<std::string> Scripts::load(Bytes text) {
  forget_old();
  TRY(const Program* const program, find_text(text, true));
  return std::string(program->name);
}

Result<scripts::Library> Scripts::load_library(Bytes text, bool is_stored) {
  TRY(scripts::LibrarySource source, scripts::read_library(text));
  begin(scripts::RunningScript::Kind::library);
  auto functions = interpreter().load_library(source.code);
  const bool was_stopped = state_.is_overdue() || state_.is_being_ended();  // not a code error
  end();
  if (functions) {
    for (const auto& function : *functions) interpreter().forget(function.reference);
  } else if (!is_stored || was_stopped) {
    return std::unexpected(std::move(functions.error()));
  }
  scripts::Library library =
      scripts::make_library(std::move(source.name), text, std::move(functions));
  if (library.is_disabled()) log(LogLevel::warning, library.warning());
  return library;
}

// A program that declares flags is admitted according to those flags. Other programs are checked
// command by command.
const CommandSpec& Scripts::spec_of(const Found& found, std::span<const Bytes> words) {
  const auto program = find(found, words);
  if (!program || has((*program)->traits, Trait::undeclared)) return *found.spec;
  const Trait traits = (*program)->traits;
  spec_ = *found.spec;
  spec_.flags = spec_.flags & ~(Flag::stale | Flag::may_replicate);
  if (!has(traits, Trait::no_writes) && !is_read_only(spec_)) {
    spec_.flags = spec_.flags | Flag::write;
    if (!has(traits, Trait::allow_oom)) spec_.flags = spec_.flags | Flag::deny_oom;
  }
  if (has(traits, Trait::allow_stale)) spec_.flags = spec_.flags | Flag::stale;
  return spec_;
}

bool Scripts::needs_all_keys(const Found& found, std::span<const Bytes> words) {
  if (!shared_.keyspace.is_threaded()) return false;
  if (found.spec->name.starts_with("fcall")) return true;
  const auto program = find(found, words);
  return program && !(*program)->declares_keys;
}

Result<> Scripts::check_program(const Program& program, const CommandSpec& spec) const {
  if (!has(program.traits, Trait::undeclared)) {
    if (has(program.traits, Trait::no_cluster) && shared_.routes.is_on())
      return fail("Can not run script on cluster, 'no-cluster' flag is set.");
    if (is_read_only(spec) && !has(program.traits, Trait::no_writes))
      return fail("Can not execute a script with write flag using *_ro command.");
    return {};
  }
  const Policy& policy = shared_.policy;
  if (policy.is_replica && !policy.link_is_up && !policy.serve_stale_data)
    return fail(Errc::custom,
                "MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'.");
  return {};
}

Result<> Scripts::run(Call& call) {
  CHECK(!is_running());
  const bool names_digest = call.spec.name.starts_with("evalsha");
  if (names_digest && call.arg(1).size() != 40) return fail(Errc::custom, std::string(kNoScript));
  const auto count = parse_int(call.arg(2));
  if (!count) {
    if (call.spec.name.starts_with("fcall")) return fail("Bad number of keys provided");
    return fail(Errc::not_an_integer);
  }
  if (*count > static_cast<std::int64_t>(call.size() - 3))
    return fail("Number of keys can't be greater than number of args");
  if (*count < 0) return fail("Number of keys can't be negative");
  const Found found = shared_.registry.resolve(call.words);
  TRY(const Program* const program, find(found, call.words));
  TRY_DO(check_program(*program, call.spec));
  TRY(const scripts::Interpreter::Reference reference, prepare(*program));
  scripts::LazyInterpreter& engine =
      program->is_function ? shared_.compiled_functions.interpreter() : interpreter_;

  Session& session = call.session;
  commands::Context& context = runner_.context();
  running_.emplace(
      Running{.session = session,
              .name = program->name,
              .traits = program->traits,
              .is_read_only = is_read_only(call.spec) || has(program->traits, Trait::no_writes),
              .is_alone = !shared_.keyspace.is_threaded() || shared_.gate.is_alone(worker_),
              .words = call.words,
              .began = context.now});
  for (const store::Key& key : call.keys) running_->locks.add(store::partition_of(key.table));
  if (shared_.routes.is_on() && !call.keys.empty()) running_->slot = call.key().table;
  session.last_command = call.spec.name;  // shown for the client in the meantime
  const unsigned database = session.database;
  auto fieldsets = std::exchange(session.fieldsets, nullptr);  // a script has its own
  const bool may_wait = std::exchange(context.may_wait, false);
  context.in_script = true;
  const std::span<BlobPtr> apart = std::exchange(context.apart, {});
  const Ticks began = runner_.last_ticks();
  const bool is_part = runner_.is_gathering();  // the script runs inside a transaction
  if (!is_part) runner_.gather();
  const auto keys = static_cast<std::size_t>(*count);
  begin(program->is_function ? scripts::RunningScript::Kind::function
                             : scripts::RunningScript::Kind::script);
  const auto outcome = engine.for_host(*this).run({.reference = reference,
                                                   .is_function = program->is_function,
                                                   .name = program->name,
                                                   .keys = call.words.subspan(3, keys),
                                                   .arguments = call.words.subspan(3 + keys),
                                                   .bytes_max = context.script_bytes_max},
                                                  call.reply);
  end();
  if (!is_part)
    if (const std::int64_t end = runner_.end_block(); end != 0) session.last_write_offset = end;
  context.effects.begin(false);  // the script's effects are logged, and EVAL has none of its own
  context.may_wait = may_wait;
  context.in_script = false;
  context.apart = apart;
  session.database = database;
  session.fieldsets = std::move(fieldsets);
  running_.reset();
  runner_.count_from(began);
  if (must_restart_) return {};
  if (outcome.has_failed) ++runner_.stats().by_command[found.id].failed;
  if (!outcome.new_error.empty()) runner_.count_error(Error(Errc::custom, outcome.new_error));
  return {};
}

Result<> Scripts::admit_command(const Found& found, std::span<const Bytes> words) {
  const CommandSpec* const spec = found.spec;
  if (spec == nullptr || spec->run == nullptr)
    return fail("Unknown Redis command called from script");
  if (!spec->arity.accepts(words.size()))
    return fail("Wrong number of args calling Redis command from script");
  if (has(spec->flags, Flag::no_script) && !allows_all_)
    return fail("This Redis command is not allowed from script");
  const Policy& policy = shared_.policy;
  if (policy.is_replica && !policy.link_is_up && !policy.serve_stale_data &&
      !has(spec->flags, Flag::stale))
    return fail("Can not execute the command on a stale replica");
  TRY_DO(check_rights(shared_, running_->session, found, words, Occasion::scripted));
  if (running_->is_read_only && has(spec->flags, Flag::write | Flag::may_replicate))
    return fail("Write commands are not allowed from read-only scripts.");
  TRY_DO(admit_keys(*spec));
  return has(spec->flags, Flag::write | Flag::readonly) ? admit_access(*spec) : Result<>();
}

// Checks a command that reads or writes data. Once a program has written, the state of the node no
// longer stops it, and only its keys are checked.
Result<> Scripts::admit_access(const CommandSpec& spec) {
  const Policy& policy = shared_.policy;
  if (running_->has_written)
    return policy.restricted ? admit_at_home(policy, running_->session, spec, keys_) : Result<>();
  const bool writes = has(spec.flags, Flag::write);
  if (writes || policy.restricted) {
    const Instant now = host_.host_loop().now();
    TRY_DO(admit_by_policy(policy, running_->session,
                           {.spec = spec,
                            .keys = keys_,
                            .now = now,
                            .lease_is_over = policy.lease.is_over(now),
                            .is_scripted = true}));
  }
  if (!writes) return {};
  if (is_memory_full_ && running_->session.is_client() && has(spec.flags, Flag::deny_oom) &&
      !has(running_->traits, Trait::allow_oom))
    return fail(Errc::oom);
  if (!state_.may_write()) return was_ended();
  running_->has_written = true;
  return {};
}

// The keys of the command are in keys_.
Result<> Scripts::admit_keys(const CommandSpec& spec) {
  if (shared_.routes.is_on()) TRY_DO(admit_slots(spec));
  if (running_->is_alone) return {};
  bool is_held = !must_restart_ && !runs_alone(spec);
  for (const store::Key& key : keys_)
    is_held = is_held && running_->locks.contains(store::partition_of(key.table));
  if (is_held && has(spec.flags, Flag::follows_links) &&
      commands::links_need_locks(shared_.keyspace)) {
    store::LockSet needed = running_->locks;
    add_linked_locks(runner_.context(), running_->session.database, spec, keys_, needed);
    is_held = needed.size() == running_->locks.size();
  }
  return is_held ? Result<>() : stop_for_all_keys();
}

// The program uses an undeclared key, although its text did not suggest that (declared_keys.h).
// From now on it runs alone on the node. The current call is restarted that way if it has not
// written yet.
Result<> Scripts::stop_for_all_keys() {
  by_digest_.at(running_->name).declares_keys = false;
  if (running_->has_written)
    return fail(
        "the script accessed an undeclared key after it had written. From now on this script runs "
        "with exclusive access to the server, so it may access such keys");
  must_restart_ = true;
  interrupt();
  return fail("the script is being restarted with exclusive access to the server");
}

Result<> Scripts::admit_slots(const CommandSpec& spec) {
  Session& session = running_->session;
  if (keys_.empty() || !session.is_client()) return {};
  const Routes::Question question{.keys = keys_,
                                  .flags = spec.flags,
                                  .asks = session.is_asking,
                                  .reads_replica = session.reads_replica,
                                  .imports = session.imports_slots,
                                  .uses_ipv6 = session.uses_ipv6,
                                  .uses_tls = session.uses_tls,
                                  .now = host_.host_loop().now()};
  if (const Result<> judged = shared_.routes.judge(question); !judged) {
    const bool is_down = judged.error().reply_line().starts_with("CLUSTERDOWN");
    return fail(is_down ? "Script attempted to execute a command while the cluster is down"
                        : "Script attempted to access a non local key in a cluster node");
  }
  const auto slot = static_cast<std::int64_t>(keys_.front().table);
  const bool may_cross = has(running_->traits, Trait::undeclared | Trait::allow_cross_slot_keys);
  if (running_->slot != -1 && running_->slot != slot && !may_cross)
    return fail("Script attempted to access keys that do not hash to the same slot");
  running_->slot = slot;
  return {};
}

Result<> Scripts::run_command(std::span<const Bytes> words, resp::Protocol protocol,
                              resp::Output& reply) {
  Session& session = running_->session;
  const Found found = shared_.registry.resolve(words);
  positions_.clear();
  keys_.clear();
  if (found.spec != nullptr && found.spec->arity.accepts(words.size()))
    (void)commands::find_keys(*found.spec, words, positions_);
  for (const commands::KeyPosition& position : positions_)
    keys_.push_back(shared_.keyspace.key(words[position.word]));
  if (Result<> admitted = admit_command(found, words); !admitted) {
    if (found.spec != nullptr) ++runner_.stats().by_command[found.id].rejected;
    runner_.count_error(admitted.error());
    session.close_after_reply |=
        is_misdirected(shared_.policy, session, admitted.error(), host_.host_loop().now());
    return admitted;
  }
  const CommandSpec& spec = *found.spec;
  commands::Context& context = runner_.context();
  if (shared_.policy.is_monitored)
    show_to_monitors(message_delivery_, session, spec, words, context.now, "lua");
  invalidations_.on_read(session, spec, keys_);
  runner_.begin(session, spec);
  if (!running_->is_logged) context.effects.begin(false);
  const Invocation command{.found = found, .words = words, .keys = keys_};
  const unsigned database = session.database;
  const resp::Protocol own = std::exchange(session.protocol, protocol);
  (void)runner_.invoke(session, command, reply);
  session.protocol = own;
  (void)runner_.log(database, words, {});
  runner_.count(session, command);
  return {};
}

Result<bool> Scripts::may_run(std::span<const Bytes> words) {
  const Found found = shared_.registry.resolve(words);
  if (found.spec == nullptr) return fail("Invalid command passed to redis.acl_check_cmd()");
  if (!found.spec->arity.accepts(words.size()))
    return fail("Wrong number of args for redis.acl_check_cmd()");
  const Session& session = running_->session;
  return !session.is_limited() || session.user->may_run(found, words, session.database, false);
}

void Scripts::log(LogLevel level, Bytes text) {
  if (shared_.script_host != nullptr) shared_.script_host->log_of_script(level, text);
}

void Scripts::begin(scripts::RunningScript::Kind kind) {
  state_.begin(kind);
  if (shared_.script_host != nullptr) shared_.script_host->on_begin();
}

void Scripts::end() {
  constexpr std::size_t kKeysKept = 256;
  state_.end();
  if (positions_.capacity() > kKeysKept) [[unlikely]] {
    positions_ = decltype(positions_)();
    keys_ = decltype(keys_)();
  }
  if (!std::exchange(is_long_, false)) [[likely]]
    return;
  shared_.long_scripts.fetch_sub(1);
  const std::lock_guard lock(long_script_mutex_);
  long_script_.reset();
}

std::optional<Scripts::LongScript> Scripts::long_script(UnixMs now) const {
  const std::lock_guard lock(long_script_mutex_);
  std::optional<LongScript> script = long_script_;
  if (script) script->milliseconds = now - script->milliseconds;
  return script;
}

// Marks the script as busy, and wakes the workers that wait for its locks, so that they can answer
// their clients.
void Scripts::begin_long() {
  if (std::exchange(is_long_, true)) return;
  const std::span<const Bytes> words = running_->words;
  {
    const std::lock_guard lock(long_script_mutex_);
    long_script_ = {.name = std::string(words[1]),
                    .words = {words.begin(), words.end()},
                    .milliseconds = running_->began};
  }
  shared_.runs_long_function = state_.is_function();
  shared_.long_scripts.fetch_add(1);
  shared_.gate.wake();
  if (running_->is_alone) return;
  shared_.pubsub.wake();
  // A worker that waits for the script may itself hold locks for which others wait.
  for (unsigned partition = 0; partition < shared_.keyspace.partition_count(); ++partition)
    shared_.keyspace.wake(store::LockSet(partition));
}

Result<> Scripts::was_ended() const { return fail("Script killed by user with SCRIPT KILL..."); }

Result<> Scripts::on_interrupt() {
  if (must_restart_)
    return fail("the script is being restarted with exclusive access to the server");
  if (state_.is_being_ended()) return was_ended();
  if (!state_.is_overdue()) return {};  // the interrupt was meant for the previous script
  if (state_.is_library()) return fail("FUNCTION LOAD timeout");
  if (shared_.script_host == nullptr) return {};
  begin_long();
  TRY_DO(shared_.script_host->on_long_script(worker_));
  return state_.is_being_ended() ? was_ended() : Result<>();
}

std::unexpected<Error> busy_with_script(const Shared& shared) {
  return fail(Errc::custom, std::string("BUSY Redis is busy running a script. You can only call ") +
                                (shared.runs_long_function ? "FUNCTION KILL" : "SCRIPT KILL") +
                                " or SHUTDOWN NOSAVE.");
}

}  // namespace banyan::dispatch
