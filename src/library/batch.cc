#include "library/batch.h"

#include <algorithm>
#include <numeric>
#include <thread>

#include "base/check.h"
#include "client/make_command.h"
#include "client/refusal.h"
#include "library/words.h"
#include "resp/header_line.h"
#include "resp/request_parser.h"
#include "resp/request_writer.h"

namespace banyan::v1::detail {
namespace {

using library::Call;
using library::Engine;

constexpr banyan::Duration kPause = 10ms;
constexpr Bytes kNoWords = "*0\r\n";  // servers do not reply to this

// Returns whether the server has refused a command that can run on another server, or later.
bool can_retry(Engine& engine, const Node& reply, const client::CommandFacts* facts) {
  return reply.kind == Kind::error &&
         client::is_refusal(reply.view(), engine.router().deployment().has_slots(),
                            facts != nullptr && client::runs_script(*facts));
}

}  // namespace

std::optional<Error> join_place(const client::Router& router, std::span<const banyan::Bytes> words,
                                client::Place& place, bool may_watch) {
  if (words.empty()) return Error(Code::misuse, "the command is empty", false);
  const client::CommandFacts* const facts = client::find_command(words);
  const bool watches = facts != nullptr && (facts->name == "watch" || facts->name == "unwatch");
  if (facts != nullptr && facts->changes_connection && !(watches && may_watch))
    return Error(Code::misuse, "a transaction cannot contain " + std::string(words[0]), false);
  if (facts != nullptr && client::is_search(*facts) && !client::reaches_all_keys(router))
    return Error(
        Code::misuse,
        std::string(words[0]) + " concerns all servers, but a transaction runs on only one", false);
  const banyan::Result<client::Place> found = facts != nullptr
                                                  ? client::find_place(router, *facts, words)
                                                  : client::find_place_of_unknown(router, words);
  if (!found && facts == nullptr)
    return Error(Code::misuse, std::string(found.error().text()), false);
  if (!found || (*found != client::kAnywhere && place != client::kAnywhere && *found != place))
    return Error(Code::misuse,
                 "the keys of a transaction must be in one slot; give them the same {tag}", false);
  if (*found != client::kAnywhere) place = *found;
  return std::nullopt;
}

std::size_t Batch::add(const Line& line) {
  const library::LineWords words(line);
  const std::size_t begin = bytes_.size();
  resp::append_command(bytes_, words.all());
  items_.push_back({begin, bytes_.size(), client::find_command(words.all())});
  return items_.size() - 1;
}

Found Batch::find(std::size_t number) const {
  if (!failures_.empty())
    if (const auto failure = failures_.find(number); failure != failures_.end())
      return {nullptr, &failure->second};
  return {number < replies_.size() ? &replies_[number] : nullptr, nullptr};
}

Outcome Batch::outcome_of(std::size_t number) const {
  const Found found = find(number);
  if (found.error != nullptr) return {{}, nullptr, *found.error};
  if (found.node == nullptr)
    return {{}, nullptr, Error(Code::misuse, "the pipeline has not run yet", false)};
  if (found.node->kind == Kind::error) return {{}, nullptr, library::to_error(*found.node)};
  return {storages_, found.node, {}};
}

std::vector<std::string> Batch::words_of(std::size_t number) const {
  resp::RequestParser parser;
  std::vector<Bytes> words;
  CHECK(parser.parse(bytes_of(number), {}, words) == resp::RequestParser::Outcome::command);
  return {words.begin(), words.end()};
}

std::string Batch::key_of(std::size_t number) const {
  const std::vector<std::string> words = words_of(number);
  if (items_[number].facts == nullptr) return words.size() > 1 ? words[1] : "";
  const std::size_t key =
      client::find_first_key(*items_[number].facts, std::vector<Bytes>(words.begin(), words.end()));
  return key == 0 ? "" : words[key];
}

std::string Batch::first_key() const {
  std::string key;
  for (std::size_t i = 0; i < items_.size() && key.empty(); ++i) key = key_of(i);
  return key;
}

client::Place Batch::place_of(const client::Router& router, std::size_t number) const {
  if (place_) return *place_;
  const client::CommandFacts* const facts = items_[number].facts;
  if (facts != nullptr && facts->name == "publish" && !router.is_cluster())
    if (const std::vector<std::string> words = words_of(number); words.size() > 1)
      return router.place_of_channel(words[1]);
  const std::string key = key_of(number);
  return key.empty() ? client::kAnywhere : router.place_of(key);
}

bool Batch::blocks(std::size_t number) const {
  const client::CommandFacts* const facts = items_[number].facts;
  if (facts == nullptr || !facts->blocks) return false;
  const std::vector<std::string> words = words_of(number);
  return client::will_block(*facts, std::vector<Bytes>(words.begin(), words.end()));
}

client::Command Batch::command_for(const client::Router& router, const Numbers& numbers,
                                   const client::CallOptions& options) const {
  client::Command command{.replies = static_cast<std::uint32_t>(numbers.size()),
                          .is_readonly = true,
                          .from = options.from,
                          .timeout = options.timeout};
  if (numbers.size() == items_.size())
    command.bytes = bytes_;
  else
    for (const std::size_t number : numbers) command.bytes += bytes_of(number);
  for (const std::size_t number : numbers) {
    const Item& item = items_[number];
    command.is_readonly = command.is_readonly && item.facts != nullptr && item.facts->is_readonly;
    command.blocks = command.blocks || blocks(number);
    command.runs_script =
        command.runs_script || (item.facts != nullptr && client::runs_script(*item.facts));
    if (command.place == client::kAnywhere && !router.has_one_group())
      command.place = place_of(router, number);
  }
  if (router.has_one_group()) command.place = 0;
  if (!command.is_readonly) command.from = client::ReadFrom::primary;
  return command;
}

// Returns false for a command that must go to several servers, or that will be refused.
bool Batch::can_join_others(const client::Router& router, std::size_t number) const {
  const client::CommandFacts* const facts = items_[number].facts;
  if (facts == nullptr) return bytes_of(number) != kNoWords;
  if (facts->changes_connection) return false;
  if (router.has_one_group()) return true;
  if (client::is_search(*facts)) return false;  // it must see the earlier writes on all servers
  if (facts->spread != client::Spread::none || !facts->has_many_keys())
    return facts->spread == client::Spread::none;
  const std::vector<std::string> words = words_of(number);
  return client::find_place(router, *facts, std::vector<Bytes>(words.begin(), words.end()))
      .has_value();
}

void Batch::run(Engine& engine, const client::CallOptions& options) {
  replies_.assign(items_.size(), Node());
  storages_ = std::make_shared<std::vector<Owner>>();
  Numbers segment, alone;
  {
    const Engine::Lock lock = engine.enter();
    for (std::size_t number = 0; number < items_.size(); ++number)
      if (!can_join_others(engine.router(), number)) alone.push_back(number);
  }
  for (std::size_t number = 0; number < items_.size(); ++number) {
    if (!std::ranges::binary_search(alone, number)) {
      segment.push_back(number);
      continue;
    }
    run_segment(engine, std::exchange(segment, {}), options);
    run_alone(engine, number, options);
  }
  run_segment(engine, std::move(segment), options);
}

// If a server refuses commands because their slot has moved, the first of them is run alone. That
// makes the Router learn the new route, and the others are then sent together again.
void Batch::run_segment(Engine& engine, Numbers numbers, const client::CallOptions& options) {
  while (!numbers.empty()) {
    run_once(engine, numbers, options);
    std::erase_if(numbers, [&](std::size_t number) {
      return failures_.contains(number) ||
             !can_retry(engine, replies_[number], items_[number].facts);
    });
    if (numbers.empty()) return;
    run_alone(engine, numbers[0], options);
    numbers.erase(numbers.begin());
  }
}

void Batch::run_alone(Engine& engine, std::size_t number, const client::CallOptions& options) {
  const std::vector<std::string> words = words_of(number);
  const std::vector<Bytes> views(words.begin(), words.end());
  Outcome outcome = library::run_and_wait(engine, views, options, place_);
  if (outcome.error) return fail({number}, *outcome.error);
  replies_[number] = *outcome.node;
  storages_->push_back(std::move(outcome.owner));
}

void Batch::run_once(Engine& engine, const Numbers& numbers, const client::CallOptions& options) {
  Engine::Lock lock = engine.enter();
  client::Router& router = engine.router();
  std::vector<std::pair<const client::Group*, Numbers>> parts;
  if (router.has_one_group()) {
    parts.emplace_back(nullptr, numbers);
  } else {
    for (const std::size_t number : numbers) {
      const client::Group* const group = router.find_group(place_of(router, number));
      const auto part =
          std::ranges::find(parts, group, [](const auto& each) { return each.first; });
      (part == parts.end() ? parts.emplace_back(group, Numbers()) : *part).second.push_back(number);
    }
  }
  std::vector<std::unique_ptr<Call>> calls;
  for (const auto& [group, of_group] : parts) {
    Call& call = *calls.emplace_back(std::make_unique<Call>(engine));
    router.start(command_for(router, of_group, options), call);
  }
  for (std::size_t i = 0; i < calls.size(); ++i) {
    if (!lock.owns_lock()) lock = engine.enter();
    engine.await(*calls[i], lock);
    read(*calls[i], parts[i].second);
  }
}

void Batch::read(const Call& call, const Numbers& numbers) {
  if (call.failure()) return fail(numbers, library::to_error(*call.failure()));
  library::Storage& storage = *call.storage();
  Bytes rest = storage.bytes;
  for (const std::size_t number : numbers) {
    replies_[number] = Node();
    if (!storage.build(rest, replies_[number]))
      return fail(numbers, Error(Code::shape, "the reply is not valid", true));
  }
  storages_->push_back(call.storage());
}

void Batch::fail(const Numbers& numbers, const Error& error) {
  for (const std::size_t number : numbers) failures_.insert_or_assign(number, error);
}
void Batch::fail_all(const Error& error) {
  for (std::size_t number = 0; number < items_.size(); ++number)
    failures_.insert_or_assign(number, error);
}

// ---- Transactions.

std::optional<Error> Batch::join_places(const client::Router& router, client::Place& place) const {
  std::optional<Error> wrong;
  for (std::size_t i = 0; i < items_.size() && !wrong; ++i) {
    const std::vector<std::string> words = words_of(i);
    wrong = join_place(router, std::vector<Bytes>(words.begin(), words.end()), place);
  }
  return wrong;
}

Batch::Committed Batch::commit(Engine& engine, const client::CallOptions& options,
                               client::SessionId session) {
  Numbers all(items_.size());
  std::iota(all.begin(), all.end(), 0);
  Call call(engine);
  {
    Engine::Lock lock = engine.enter();
    client::Command command = command_for(engine.router(), all, options);
    command.bytes = "*1\r\n$5\r\nMULTI\r\n" + command.bytes + "*1\r\n$4\r\nEXEC\r\n";
    command.replies += 2;
    command.session = session;
    command.is_readonly = command.blocks = false;  // a command does not wait in a transaction
    command.from = client::ReadFrom::primary;
    engine.router().start(std::move(command), call);
    engine.await(call, lock);
  }
  replies_.assign(items_.size(), Node());
  storages_ = std::make_shared<std::vector<Owner>>();
  if (call.failure()) {
    fail_all(library::to_error(*call.failure()));
    return Committed::yes;
  }
  library::Storage& storage = *call.storage();
  storages_->push_back(call.storage());
  Bytes rest = storage.bytes;
  Node refusal;
  for (std::size_t i = 0; i < items_.size() + 2; ++i) {
    Node reply;
    if (!storage.build(rest, reply)) reply.kind = Kind::error;
    if (reply.kind == Kind::error && refusal.kind != Kind::error) refusal = reply;
    if (i <= items_.size()) continue;
    if (reply.kind == Kind::nil) return Committed::no;
    if (reply.kind == Kind::list && reply.count == items_.size()) {
      std::copy_n(reply.items, reply.count, replies_.begin());
      return Committed::yes;
    }
  }
  refusal_ = library::to_error(refusal);
  if (can_retry(engine, refusal, nullptr)) return Committed::again;
  fail_all(*refusal_);
  return Committed::yes;
}

void Batch::run_atomic(Engine& engine, const client::CallOptions& options) {
  if (items_.empty()) return;
  client::Place place = client::kAnywhere;
  {
    const Engine::Lock lock = engine.enter();
    if (const auto wrong = join_places(engine.router(), place)) return fail_all(*wrong);
  }
  const std::string key = first_key();
  const Instant deadline = engine.loop().precise_now() + options.timeout;
  while (commit(engine, options, client::SessionId::none) == Committed::again) {
    // An ordinary command for the same key makes the Router find the key's current server.
    const std::vector<Bytes> words =
        key.empty() ? std::vector<Bytes>{"PING"} : std::vector<Bytes>{"EXISTS", key};
    const Outcome outcome = library::run_and_wait(engine, words, options);
    if (outcome.error) return fail_all(*outcome.error);
    if (engine.loop().precise_now() >= deadline)
      return fail_all(Error(Code::timeout, "no server could run the transaction in time", false));
    std::this_thread::sleep_for(kPause);
  }
}

}  // namespace banyan::v1::detail
