#include "programs/dashboard/slots/slot_moves.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "base/check.h"
#include "base/number.h"
#include "base/overloaded.h"
#include "operations/answers.h"
#include "programs/dashboard/slots/key_sweep.h"
#include "resp/index_writes.h"

namespace banyan::dashboard::slots {

using resp::Value;
using topology::SlotMap;

namespace {

// Returns why the first of some commands has failed, or an empty text if it has not.
std::string failure_of(const Result<std::vector<Value>>& replies) {
  if (!replies) return replies.error().describe();
  return replies->front().is_error() ? replies->front().text : "";
}

// Loads the function libraries that the target lacks. Its existing libraries are kept, because its
// own slots use them. The definitions of search indexes are merged in the same way.
void bring_functions(Caller& caller, const std::string& source, const std::string& target,
                     const std::function<void(const Event& event)>& report) {
  const auto on_loaded = [target, report](const Result<std::vector<Value>>& replies) {
    if (!replies) return report(Failed{replies.error().describe()});
    for (const Value& reply : *replies)
      if (reply.is_error() &&
          !(reply.text.starts_with("ERR Library ") && reply.text.ends_with("already exists")))
        return report(Failed{target + " rejects the source's functions or indexes: " + reply.text});
    report(Cleared{});
  };
  caller.call(
      source, {{"FUNCTION", "LIST", "WITHCODE"}, {"FT._CATALOG"}},
      [&caller, target, report, on_loaded](const Result<std::vector<Value>>& replies) {
        if (!replies) return report(Failed{replies.error().describe()});
        // A server that is loading or is busy with a script returns an error, but may have
        // libraries.
        const Value& list = replies->front();
        if (list.is_error() && !list.text.starts_with("ERR") && !list.text.starts_with("NOPERM"))
          return report(Failed{list.text});
        std::vector<client::Words> loads;
        for (const Value& library : list.items)
          for (std::size_t i = 0; i + 1 < library.items.size(); i += 2)
            if (library.items[i].text == "library_code")
              loads.push_back({"FUNCTION", "LOAD", library.items[i + 1].text});
        if (const Value& catalog = replies->back();
            !catalog.is_error() && catalog.text.size() > resp::kCatalogMark.size())
          loads.push_back({"FT._MERGE", catalog.text});
        if (loads.empty()) return report(Cleared{});
        caller.call(target, loads, on_loaded);
      });
}

}  // namespace

SlotMoves::SlotMoves(Env& env, const client::Deployment& servers, const Store& store,
                     const Survey& survey, Caller& caller, MapKeeper& maps)
    : env_(env),
      loop_(env.main_loop()),
      login_(servers.login),
      store_(store),
      survey_(survey),
      caller_(caller),
      values_(loop_, servers, [](const std::string&) { return false; },
              {.reply_bytes_max = SIZE_MAX}),
      maps_(maps) {
  tick();
}

SlotMoves::~SlotMoves() {
  loop_.cancel(timer_);
  *ended_attempt_ = *ended_sweep_ = true;
}

// ---- Commands.

Value SlotMoves::run(const std::string& source, const client::Words& words) {
  if (words.at(1) == "GETSLOTMIGRATIONS") return list(source);
  if (words[1] == "CANCELSLOTMIGRATIONS") {
    cancel(source);
  } else if (const Result<> added = add(source, words); !added) {
    return Value::of_text(Value::Kind::error, "ERR " + added.error().describe());
  }
  return Value::of_text(Value::Kind::simple, "OK");
}

// MAP MIGRATESLOTS SLOTSRANGE first last ... NODE group
Result<> SlotMoves::add(const std::string& source, const client::Words& words) {
  const Group* const home = survey_.find_group(source);
  if (home == nullptr)
    return fail(source + " does not belong to any group");  // it may be a replica by now
  Move move{.source = source, .from = home->name, .to = words.back(), .created = loop_.unix_ms()};
  for (std::size_t i = 3; i + 3 < words.size(); i += 2)
    move.slots.emplace_back(parse_int(words[i]).value_or(-1), parse_int(words[i + 1]).value_or(-1));
  const std::uint32_t from = number_of(move.from), to = number_of(move.to);
  if (from == to || std::max(from, to) >= maps_.map().groups.size())
    return fail(move.to + " is the source itself, or is not a group in the slot map");
  const std::vector<bool> moving = marks(move.slots);
  for (std::uint32_t slot = 0; slot < moving.size(); ++slot)
    if (moving[slot] && maps_.map().owners[slot] != from)
      return fail(fmt::format("slot {} does not belong to {}", slot, move.from));
  const auto& nodes = survey_.nodes();
  move.keys =
      nodes.at(source).facts.keys * count_slots(move.slots) / std::max(count_slots(home->slots), 1);
  moves_.push_back(std::move(move));
  return {};
}

void SlotMoves::cancel(const std::string& source) {
  for (std::size_t i = 0; i < moves_.size(); ++i) {
    if (moves_[i].source != source) continue;
    Actions actions;
    moves_[i].transfer.cancel(actions);
    if (i == 0) carry_out(actions);
  }
}

Value SlotMoves::list(const std::string& source) const {
  std::vector<Value> all;
  for (const std::deque<Move>* moves : {&moves_, &ended_})
    for (const Move& move : *moves) {
      if (move.source != source) continue;
      std::string ranges;
      for (const auto& [first, last] : move.slots)
        ranges += fmt::format("{}{}-{}", ranges.empty() ? "" : " ", first, last);
      std::string state = move.transfer.state();
      if (state == "copying" && copy_ != nullptr && copy_->is_whole()) state = "comparing";
      std::vector<Value> fields;
      for (const auto& [name, text] : {std::pair("operation", std::string("EXPORT")),
                                       {"slot_ranges", ranges},
                                       {"target_node", move.to},
                                       {"state", state},
                                       {"message", move.transfer.message()}}) {
        fields.push_back(Value::of_text(Value::Kind::bulk, name));
        fields.push_back(Value::of_text(Value::Kind::bulk, text));
      }
      for (const auto& [name, number] : {std::pair("create_time", move.created),
                                         {"keys", move.keys},
                                         {"keys_sent", move.keys_sent},
                                         {"bytes_sent", move.bytes_sent},
                                         {"pause_us", move.transfer.pause() / 1us}}) {
        fields.push_back(Value::of_text(Value::Kind::bulk, name));
        fields.push_back(Value::of_integer(number));
      }
      all.push_back(Value::of_items(Value::Kind::array, std::move(fields)));
    }
  return Value::of_items(Value::Kind::array, std::move(all));
}

// ---- The move that is under way.

void SlotMoves::tick() {
  maps_.read();
  if (!store_.leads()) {
    if (!moves_.empty()) stop();
    moves_.clear();
  }
  maps_.open_all();
  if (moves_.empty()) {
    sweep_source();
  } else {
    Actions actions;
    moves_.front().transfer.tick(loop_.now(), actions);
    carry_out(actions);
    if (copy_ != nullptr) {
      moves_.front().keys_sent = copy_->keys();
      moves_.front().bytes_sent = copy_->bytes();
      const Move& move = moves_.front();
      if (survey_.primary_of(move.from) != source_ || survey_.primary_of(move.to) != target_)
        report(Failed{.why = "a primary has failed", .is_waiting = true});
      else if (copy_->is_near())
        report(Copied{});
    }
  }
  if (!moves_.empty() && moves_.front().transfer.end() != SlotTransfer::End::none) {
    moves_.front().keys = moves_.front().keys_sent;
    ended_.push_front(std::move(moves_.front()));
    moves_.pop_front();
    if (ended_.size() > kEndedMax) ended_.pop_back();
  }
  timer_ = loop_.call_after(maps_.map().is_hurried ? kHurriedTick : kTick, [this] { tick(); });
}

void SlotMoves::report(const Event& event) {
  if (moves_.empty()) return;
  Actions actions;
  moves_.front().transfer.on(event, loop_.now(), actions);
  carry_out(actions);
}

std::function<void(const Event& event)> SlotMoves::reporter() {
  return [this, ended = ended_attempt_](const Event& event) {
    if (*ended) return;
    loop_.call_after(0us, [this, ended, event] {
      if (!*ended) report(event);
    });
  };
}

void SlotMoves::carry_out(const Actions& actions) {
  for (const Action& action : actions)
    std::visit(overloaded{
                   [&](const Clear&) { clear(); },
                   [&](const Publish& a) { publish(a.change); },
                   [&](const Copy&) { copy(); },
                   [&](const Secure&) { copy_->secure(); },
                   [&](const AskClients& a) { ask_clients(a.unblocks); },
                   [&](const Mark&) { mark(); },
                   [&](const Confirm&) { confirm(); },
                   [&](const Stop&) { stop(); },
               },
               action);
}

// Starts a new attempt. It first blocks any writes that a former leader may still send to the
// target.
void SlotMoves::clear() {
  CHECK(copy_ == nullptr && !maps_.is_moving);  // The last attempt has been stopped.
  const Move& move = moves_.front();
  *ended_sweep_ = true;
  ended_attempt_ = std::make_shared<bool>(false);
  source_ = survey_.primary_of(move.from);
  target_ = survey_.primary_of(move.to);
  const auto report = reporter();
  if (source_.empty() || target_.empty())
    return report(Failed{.why = (source_.empty() ? move.from : move.to) + " has no primary",
                         .is_waiting = true});
  // While the map is changing, the target may yet become the owner, and its keys would then be live
  // data rather than copies.
  if (maps_.is_changing())
    return report(Failed{.why = "the slot map is still being changed" +
                                (maps_.trouble().empty() ? "" : ": " + maps_.trouble()),
                         .is_waiting = true});
  const std::vector<bool> moving = marks(move.slots);
  const SlotMap& map = maps_.map();
  const std::uint32_t from = number_of(move.from), to = number_of(move.to);
  bool are_there = true, are_here = true;
  for (std::uint32_t slot = 0; slot < moving.size(); ++slot) {
    are_there = are_there && (!moving[slot] || map.owners[slot] == to);
    are_here = are_here && (!moving[slot] || map.owners[slot] == from);
  }
  if (are_there) return report(Arrived{});
  if (!are_here)
    return report(Failed{"the slots do not belong to " + move.from + " any more", true});
  Sweep sweep{.server = target_,
              .map = map.text(),
              .deleted = map.groups[to].left,
              .forbidden = moving,
              .ended = ended_attempt_};
  permit_ = std::to_string(random_seed(env_));
  sweep.deleted.resize(map.slots());
  for (std::uint32_t slot = 0; slot < moving.size(); ++slot)
    sweep.deleted[slot] = sweep.deleted[slot] && moving[slot];
  caller_.call(target_, {{"SET", std::string(kCopyKey), permit_}},
               [this, report, sweep = std::move(sweep)](const auto& replies) mutable {
                 if (*sweep.ended) return;
                 if (const std::string why = failure_of(replies); !why.empty())
                   return report(Failed{sweep.server + " does not accept writes: " + why});
                 run_sweep(loop_, caller_, std::move(sweep), [this, report](const Result<>& swept) {
                   if (swept) return bring_functions(values_, source_, target_, report);
                   report(Failed{swept.error().describe()});
                 });
               });
}

void SlotMoves::publish(MapChange change) {
  // Slots are neither closed nor given away before the whole snapshot has been passed on.
  CHECK(change == MapChange::begin || (copy_ != nullptr && copy_->is_whole()));
  const Move& move = moves_.front();
  maps_.is_moving = true;
  const std::uint32_t to = number_of(move.to);
  auto on_published = [this, ended = ended_attempt_,
                       report = reporter()](const Result<std::uint64_t>& version) {
    if (*ended) return;
    if (!version) return report(Failed{version.error().describe()});
    published_ = *version;
    report(Published{*version});
  };
  if (change == MapChange::move) return maps_.settle(published_, to, std::move(on_published));
  const auto edit = [change, to, moving = marks(move.slots)](SlotMap& map) {
    map.groups[to].left.resize(map.slots());
    map.is_hurried = change != MapChange::begin;
    for (std::uint32_t slot = 0; slot < moving.size(); ++slot) {
      if (!moving[slot]) continue;
      map.groups[to].left[slot] = true;
      map.closed[slot] = change == MapChange::close;
    }
  };
  maps_.change(edit, {source_, target_}, std::move(on_published));
}

void SlotMoves::copy() {
  CHECK(copy_ == nullptr && maps_.is_moving);
  CHECK(*ended_sweep_);  // A sweep would delete the keys that arrive.
  const auto report = reporter();
  copy_ = std::make_unique<SlotCopy>(
      env_,
      SlotCopy::Route{.source = *parse_address(source_),
                      .target = *parse_address(target_),
                      .slots = marks(moves_.front().slots),
                      .login = login_,
                      .permit = permit_},
      SlotCopy::Listener{.on_failed = [report](const std::string& why,
                                               bool is_final) { report(Failed{why, is_final}); },
                         .on_secured = [report] { report(Secured{}); },
                         .on_drained = [report] { report(Drained{}); }});
}

void SlotMoves::ask_clients(bool unblocks) {
  std::vector<client::Words> questions = {{"HGETALL", std::string(SlotMap::kKey)}};
  if (unblocks) questions.push_back({"CLIENT", "LIST"});
  caller_.call(source_, questions, [this, report = reporter()](const auto& replies) {
    if (const std::string why = failure_of(replies); !why.empty())
      return report(Failed{source_ + " does not report its proxies: " + why});
    Clients clients;
    bool has_map = false;
    const std::vector<Value>& fields = replies->front().items;
    for (std::size_t i = 0; i + 1 < fields.size(); i += 2) {
      has_map = has_map || fields[i].text == "map";
      if (fields[i].text.starts_with("client "))
        clients.reported[fields[i].text] = fields[i + 1].text;
    }
    if (!has_map)
      return report(Failed{source_ + " has lost the slot map and the list of its proxies"});
    if (replies->size() > 1) unblock(replies->back());
    report(clients);
  });
}

// Unblocks the clients that wait for an element, so that proxies send the command again to the new
// owner. Redis before 5 can only close their connections. This is repeated, because a proxy that
// has not yet learned of the move sends the command to the source again.
void SlotMoves::unblock(const Value& clients) {
  std::vector<client::Words> orders, kills;
  Bytes lines = clients.text;
  while (!lines.empty()) {
    const Bytes line = take_until(lines, '\n');
    const std::size_t flags = line.find(" flags=");
    if (!line.starts_with("id=") || flags == Bytes::npos) continue;
    Bytes id = line.substr(3), letters = line.substr(flags + 7);
    if (take_until(letters, ' ').find('b') == Bytes::npos) continue;
    const std::string number(take_until(id, ' '));
    orders.push_back({"CLIENT", "UNBLOCK", number, "ERROR"});
    kills.push_back({"CLIENT", "KILL", "ID", number});
  }
  if (orders.empty()) return;
  caller_.call(source_, orders,
               [this, kills, ended = ended_attempt_](const Result<std::vector<Value>>& replies) {
                 if (*ended || !replies || !replies->front().is_error()) return;
                 if (take_kill()) caller_.call(source_, kills, [](const auto&) {});
               });
}

// A proxy gives a command up when four connections were lost under it, each within two seconds of
// the one before. So a long pause follows every third kill, also across the steps of a move.
bool SlotMoves::take_kill() {
  constexpr std::array<Duration, 3> kPauses = {SlotTransfer::kUnblockPause, 250ms, 3s};
  const Instant now = env_.main_loop().now();
  if (now >= killed_at_ + kPauses.back()) kills_ = 0;
  if (kills_ > 0 && now < killed_at_ + kPauses.at(kills_ - 1)) return false;
  killed_at_ = now;
  ++kills_;
  return true;
}

// A replica must first learn that the slots are closed, because it may be the next primary.
void SlotMoves::mark() {
  wait_for_replica(source_, [this] { copy_->drain(); });
}

void SlotMoves::confirm() {
  wait_for_replica(target_, [report = reporter()] { report(Confirmed{}); });
}

// If the server has replicas, one that could be promoted must have all that was written until now.
// WAIT cannot tell which replicas those are, so it serves only where nothing else is offered.
void SlotMoves::wait_for_replica(const std::string& server, const std::function<void()>& next,
                                 bool asks_custody) {
  const bool has_replicas = survey_.has_replica_in_sync(server);
  asks_custody = asks_custody && has_replicas;
  caller_.call(server,
               {{"EVAL", SlotMap::kSetField, "1", std::string(SlotMap::kKey), "mark",
                 std::to_string(++last_mark_)},
                asks_custody ? client::Words{"BANYAN.CUSTODY", "COPIED", "1000"}
                             : client::Words{"WAIT", has_replicas ? "1" : "0", "1000"}},
               [=, this, report = reporter(), ended = ended_attempt_](const auto& replies) {
                 if (*ended) return;
                 if (const std::string why = failure_of(replies); !why.empty())
                   return report(Failed{server + " refuses writes: " + why});
                 const Value& reply = replies->back();
                 if (asks_custody && offers_no_custody(reply))
                   return wait_for_replica(server, next, false);
                 if (!has_replicas || reply.integer > 0) return next();
                 report(Failed{reply.is_error() && !asks_custody
                                   ? server + " refuses WAIT: " + reply.text
                                   : "no replica of " + server + " caught up in time"});
               });
}

void SlotMoves::stop() {
  *ended_attempt_ = true;
  if (copy_ != nullptr) {
    moves_.front().keys_sent = copy_->keys();
    moves_.front().bytes_sent = copy_->bytes();
  }
  copy_.reset();
  maps_.is_moving = false;
  maps_.open_all();
}

// ---- Deleting the keys that a move leaves at its source.

void SlotMoves::sweep_source() {
  CHECK(copy_ == nullptr && !maps_.is_moving);
  if (!*ended_sweep_ || !store_.leads() || maps_.map().version == 0 || maps_.is_changing() ||
      loop_.now() < next_sweep_)
    return;
  const SlotMap& map = maps_.map();
  for (std::uint32_t i = 0; i < map.groups.size(); ++i) {
    const SlotMap::Group& group = map.groups[i];
    const std::string server = survey_.primary_of(group.name);
    if (server.empty() || std::ranges::find(group.left, true) == group.left.end()) continue;
    ended_sweep_ = std::make_shared<bool>(false);
    run_sweep(loop_, caller_,
              {.server = server,
               .map = map.text(),
               .deleted = group.left,
               .ends_copies = true,
               .pause = kSweepPause,
               .ended = ended_sweep_},
              [this, i, version = map.version, ended = ended_sweep_](const Result<>& swept) {
                *ended = true;
                next_sweep_ = swept ? Instant() : loop_.now() + kSweepRetry;
                maps_.sweep_trouble = swept ? "" : swept.error().describe();
                if (!swept || maps_.map().version != version) return;
                maps_.change([i](SlotMap& next) { next.groups[i].left.clear(); }, {},
                             [](const Result<std::uint64_t>&) {});
              });
    return;
  }
}

std::uint32_t SlotMoves::number_of(const std::string& group) const {
  const auto& groups = maps_.map().groups;
  return static_cast<std::uint32_t>(std::ranges::find(groups, group, &SlotMap::Group::name) -
                                    groups.begin());
}

std::vector<bool> SlotMoves::marks(const SlotRanges& slots) const {
  std::vector<bool> marked(maps_.map().slots());
  for (const auto& [first, last] : slots)
    for (int slot = std::max(first, 0); slot <= last && slot < std::ssize(marked); ++slot)
      marked[static_cast<std::size_t>(slot)] = true;
  return marked;
}

}  // namespace banyan::dashboard::slots
