// An exhaustive model of three voters: every order in which messages arrive, records are copied,
// nodes are told to lead or to follow, and crash, up to a bound. What was certain once must be in
// the data of every later leader.
//
// Vocabulary   A *record* is a write or the marker of an epoch. A crash loses the memory of a node:
//              of its log, all or nothing is left.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <functional>
#include <unordered_set>

#include "base/overloaded.h"
#include "base/rng.h"
#include "base/seeds_for_test.h"
#include "protocols/quorum_mode/voter.h"

namespace banyan::quorum_mode {

struct VoterMemory {
  static void write(const Voter& voter, std::string& out) {
    const auto add = [&](auto number) { out += std::to_string(number) + ' '; };
    add(int(voter.state_));
    add(number(voter.promise_.epoch));
    out += voter.promise_.candidate;
    add(int(voter.is_sure_));
    add(int(voter.wants_to_lead_));
    add(number(voter.seen_));
    add(voter.certain());
    add(voter.term_.marker_end().value_or(-1));
    if (voter.state_ == Voter::State::fetching) {
      add(number(voter.wanted_.epoch));
      add(voter.wanted_.offset);
      out += voter.source_;
    }
    if (voter.complete_from_) {
      add(number(voter.complete_from_->epoch));
      add(voter.complete_from_->offset);
    }
    for (const auto& [name, vote] : voter.votes_) {
      out += name;
      add(number(vote.rank.epoch));
      add(vote.rank.offset);
      add(int(vote.is_sure));
    }
    if (voter.state_ == Voter::State::leading)
      for (const auto& [name, peer] : voter.peers_.all()) add(peer.confirmed);
    out += '|';
  }
};

namespace {

constexpr int kNodes = 3;
constexpr std::uint64_t kNoReply = kNodes;  // those to announcements change nothing that matters
const std::vector<std::string> kNames{"a", "b", "c"};
int index_of(const std::string& name) { return name[0] - 'a'; }

struct Record {
  Epoch epoch{};
  int write = 0;  // 0: the marker
  int leader = 0;
  friend bool operator==(const Record&, const Record&) = default;
};
using Records = std::vector<Record>;

struct Message {
  int from = 0, to = 0;
  Event event;
  Epoch feed{};  // of an acknowledgement: the leader's epoch; its connection ends with that
};

struct Machine {
  Voter voter{{}, true};
  Promise disk{};
  Records log{};
  int upstream = -1;
  bool is_linked = false, fetches = false;
  Epoch serves{};  // 0: it does not lead
  int crashes = 0;
};

struct Bounds {
  std::uint64_t epochs = 3;
  int writes = 2, crashes = 1;
  std::size_t states = 1'000'000;
};

struct World {
  std::array<Machine, kNodes> machines;
  std::vector<Message> messages{};
  Records certain{};
  int writes = 0;
  std::string failure{};
  std::vector<std::string> story{};

  World() {
    for (int i = 0; i < kNodes; ++i) machines[i].voter.set_voters(kNames[i], kNames);
  }

  Data data(int i) const {
    const Machine& m = machines[i];
    Data now{.rank = {m.log.empty() ? Epoch{} : m.log.back().epoch, std::ssize(m.log)},
             .is_linked = m.is_linked};
    if (m.is_linked && !m.fetches) now.leader = machines[m.upstream].serves;
    return now;
  }

  void tell(int i, const Event& event) {
    Actions actions;
    machines[i].voter.on(event, data(i), {}, actions);
    for (const Action& action : actions) carry_out(i, action);
    if (machines[i].serves != Epoch{}) note_certain(i);
  }

  void send(int from, const std::vector<std::string>& to, const Event& event) {
    for (const std::string& name : to) messages.push_back({from, index_of(name), event});
  }

  void carry_out(int i, const Action& action) {
    Machine& m = machines[i];
    const auto follow = [&](const std::string& name, bool fetches) {
      m.upstream = index_of(name);
      m.is_linked = false;
      m.fetches = fetches;
    };
    std::visit(overloaded{
                   [&](const LogLine&) {},
                   [&](const Persist& a) { m.disk = a.promise; },
                   [&](const LeaveLeader&) { leave(i); },
                   [&](const Reply& a) {
                     if (a.token != kNoReply)
                       messages.push_back({i, int(a.token), Answered{kNames[i], a.answer}});
                   },
                   [&](const AskPromise& a) {
                     send(i, a.voters, PromiseAsked{std::uint64_t(i), a.wanted});
                   },
                   [&](const AskState&) {},
                   [&](const Announce& a) {
                     send(i, a.voters, LeaderHeard{kNoReply, a.leader, std::ssize(m.log)});
                   },
                   [&](const Fetch& a) { follow(a.voter, true); },
                   [&](const Lead& a) {
                     m.upstream = -1;
                     m.is_linked = m.fetches = false;
                     m.serves = a.epoch;
                     if (!is_prefix(certain, m.log)) failure = "a leader lacks what was certain";
                     m.log.push_back({a.epoch, 0, i});
                     tell(i, MarkerWritten{std::ssize(m.log)});
                   },
                   [&](const Follow& a) { follow(a.leader, false); },
               },
               action);
  }

  // Replicas that follow it lose their link, too.
  void leave(int i) {
    Machine& m = machines[i];
    m.upstream = -1;
    m.is_linked = m.fetches = false;
    if (std::exchange(m.serves, Epoch{}) == Epoch{}) return;
    for (Machine& other : machines)
      if (other.upstream == i) other.is_linked = false;
  }

  static bool is_prefix(const Records& part, const Records& whole) {
    return part.size() <= whole.size() && std::equal(part.begin(), part.end(), whole.begin());
  }

  void note_certain(int i) {
    const Machine& m = machines[i];
    const auto end = m.voter.certain();
    if (end > std::ssize(m.log)) return void(failure = "certain beyond the log");
    const Records now(m.log.begin(), m.log.begin() + end);
    if (is_prefix(now, certain)) return;
    if (!is_prefix(certain, now)) failure = "two histories are certain";
    certain = now;
  }

  // ---- What may happen. Each returns false if it cannot.
  bool order_to_lead(int i, const Bounds& bounds) {
    if (machines[i].voter.state() != Voter::State::following) return false;
    if (highest_epoch() >= bounds.epochs) return false;
    tell(i, LeadOrdered{});
    return true;
  }
  std::uint64_t highest_epoch() const {
    std::uint64_t highest = 0;
    for (const Machine& m : machines) highest = std::max(highest, number(m.voter.promise().epoch));
    return highest;
  }

  bool order_to_follow(int i, int whom) {
    if (i == whom || machines[i].upstream == whom || machines[whom].serves == Epoch{}) return false;
    tell(i, FollowOrdered{});
    leave(i);
    machines[i].upstream = whom;
    return true;
  }

  bool link(int i) {
    Machine& m = machines[i];
    if (m.upstream < 0 || m.is_linked) return false;
    const Machine& source = machines[m.upstream];
    if (!m.fetches && (source.serves == Epoch{} || source.serves < m.voter.epoch_min(data(i))))
      return false;
    const bool continues = m.log.size() <= source.log.size() &&
                           (m.log.empty() || m.log.back() == source.log[m.log.size() - 1]);
    const Rank least{m.voter.epoch_min(data(i)), m.voter.offset_min()};
    if (m.fetches && !continues && data(m.upstream).rank < least) return false;
    m.is_linked = true;
    if (!continues) m.log = source.log;
    confirm(i);
    return true;
  }

  bool copy(int i) {
    Machine& m = machines[i];
    if (!m.is_linked || machines[m.upstream].log.size() <= m.log.size()) return false;
    m.log.push_back(machines[m.upstream].log[m.log.size()]);
    confirm(i);
    return true;
  }

  // The latest one says it all.
  void confirm(int i) {
    const Machine& m = machines[i];
    std::erase_if(messages, [&](const Message& message) {
      return message.from == i && message.feed != Epoch{};
    });
    if (!m.fetches)
      messages.push_back(
          {i, m.upstream, Confirmed{kNames[i], std::ssize(m.log)}, machines[m.upstream].serves});
    tell(i, DataChanged{});
  }

  bool write(int i, const Bounds& bounds) {
    if (machines[i].serves == Epoch{} || writes >= bounds.writes) return false;
    machines[i].log.push_back({machines[i].serves, ++writes, i});
    return true;
  }

  bool crash(int i, bool keeps_log, const Bounds& bounds) {
    Machine& m = machines[i];
    int crashes = 0;
    for (const Machine& each : machines) crashes += each.crashes;
    if (crashes >= bounds.crashes) return false;
    // If a majority loses its memory, what was certain may be lost.
    for (int other = 0; other < kNodes && !keeps_log; ++other)
      if (other != i && !machines[other].voter.is_sure()) return false;
    leave(i);
    m.voter = Voter(m.disk, false);
    m.voter.set_voters(kNames[i], kNames);
    if (!keeps_log) m.log.clear();
    ++m.crashes;
    std::erase_if(messages, [&](const Message& message) { return message.to == i; });
    return true;
  }

  bool deliver(std::size_t n) {
    const Message message = messages[n];
    messages.erase(messages.begin() + std::ptrdiff_t(n));
    if (message.feed != Epoch{} && machines[message.to].serves != message.feed) return false;
    if (message.feed != Epoch{})  // as if the voter had answered the leader's announcement
      tell(message.to,
           Answered{kNames[message.from], {.promised = machines[message.to].voter.promise()}});
    tell(message.to, message.event);
    return true;
  }

  std::string memory() const {
    std::string out;
    for (const Machine& m : machines) {
      VoterMemory::write(m.voter, out);
      out += std::to_string(number(m.disk.epoch)) + m.disk.candidate;
      out += std::to_string(m.upstream) + char('0' + m.is_linked + 2 * m.fetches);
      out += std::to_string(number(m.serves)) + ':' + std::to_string(m.crashes);
      add(m.log, out);
    }
    add(certain, out);
    std::vector<std::string> texts;
    for (const Message& message : messages) texts.push_back(text(message));
    std::ranges::sort(texts);
    for (const std::string& each : texts) out += each;
    return out;
  }
  static void add(const Records& records, std::string& out) {
    for (const Record& record : records)
      out += char('a' + number(record.epoch)), out += char('0' + 4 * record.write + record.leader);
    out += '/';
  }
  static std::string text(const Message& message) {
    std::string out = std::to_string(message.from) + std::to_string(message.to) +
                      std::to_string(message.event.index()) + ',';
    const auto add = [&](auto number) { out += std::to_string(number) + ','; };
    const auto add_promise = [&](const Promise& p) { add(number(p.epoch)), out += p.candidate; };
    std::visit(overloaded{
                   [&](const PromiseAsked& e) { add_promise(e.wanted); },
                   [&](const LeaderHeard& e) { add_promise(e.leader), add(e.end); },
                   [&](const Answered& e) {
                     add_promise(e.answer.promised);
                     add(number(e.answer.rank.epoch)), add(e.answer.rank.offset);
                     add(int(e.answer.is_sure) + 2 * int(e.answer.has_leader));
                   },
                   [&](const Confirmed& e) { add(e.offset), add(number(message.feed)); },
                   [](const auto&) {},
               },
               message.event);
    return out + ';';
  }
};

// Messages that change nothing any more need not be delivered in every order.
void drop_useless(World& world) {
  std::erase_if(world.messages, [&](const Message& message) {
    const Machine& to = world.machines[message.to];
    const Epoch promised = to.voter.promise().epoch;
    if (message.feed != Epoch{}) return to.serves != message.feed;
    if (const auto* const asked = std::get_if<PromiseAsked>(&message.event))
      return asked->wanted.epoch < promised;
    if (const auto* const heard = std::get_if<LeaderHeard>(&message.event))
      return heard->leader.epoch < promised;
    const auto* const answered = std::get_if<Answered>(&message.event);
    return answered != nullptr && to.voter.state() != Voter::State::asking &&
           answered->answer.promised.epoch <= promised;
  });
}

struct Step {
  std::string name;
  std::function<bool(World&)> act;
};

std::vector<Step> steps_of(const World& world, const Bounds& bounds) {
  std::vector<Step> steps;
  for (std::size_t n = 0; n < world.messages.size(); ++n)
    steps.push_back(
        {"deliver " + World::text(world.messages[n]), [n](World& w) { return w.deliver(n); }});
  for (int i = 0; i < kNodes; ++i) {
    const std::string& name = kNames[i];
    steps.push_back(
        {name + " is told to lead", [=](World& w) { return w.order_to_lead(i, bounds); }});
    steps.push_back({name + " links", [=](World& w) { return w.link(i); }});
    steps.push_back({name + " copies", [=](World& w) { return w.copy(i); }});
    steps.push_back({name + " writes", [=](World& w) { return w.write(i, bounds); }});
    steps.push_back({name + " restarts", [=](World& w) { return w.crash(i, true, bounds); }});
    steps.push_back({name + " loses all", [=](World& w) { return w.crash(i, false, bounds); }});
    for (int whom = 0; whom < kNodes; ++whom)
      steps.push_back({name + " follows " + kNames[whom],
                       [=](World& w) { return w.order_to_follow(i, whom); }});
  }
  return steps;
}

std::string story_of(const World& world) {
  std::string out;
  for (const std::string& step : world.story) out += step + "\n";
  return out + world.failure;
}

struct Outcome {
  std::size_t states = 0;
  bool is_complete = true;
  std::string failure{};
};

Outcome explore(World first, const Bounds& bounds) {
  Outcome result;
  std::unordered_set<std::uint64_t> seen;
  std::vector<World> open{std::move(first)};
  while (!open.empty() && result.is_complete) {
    const World world = std::move(open.back());
    open.pop_back();
    result.is_complete = ++result.states < bounds.states;
    for (const Step& step : steps_of(world, bounds)) {
      World next = world;
      if (!step.act(next)) continue;
      next.story.push_back(step.name);
      if (!next.failure.empty()) return {result.states, false, story_of(next)};
      drop_useless(next);
      if (seen.insert(std::hash<std::string>()(next.memory())).second)
        open.push_back(std::move(next));
    }
  }
  return result;
}

std::string walk(World world, const Bounds& bounds, Rng& rng) {
  for (int n = 0; n < 80 && world.failure.empty(); ++n) {
    const std::vector<Step> steps = steps_of(world, bounds);
    const Step& step = steps[static_cast<std::size_t>(rng.between(0, std::ssize(steps) - 1))];
    if (!step.act(world)) continue;
    world.story.push_back(step.name);
    drop_useless(world);
  }
  return world.failure.empty() ? "" : story_of(world);
}

// Voter a leads epoch 1, and the others are in step.
World running_group() {
  World world;
  world.tell(0, LeadOrdered{});
  while (!world.messages.empty()) world.deliver(0);
  for (int i = 1; i < kNodes; ++i) {
    EXPECT_TRUE(world.link(i));
    while (world.copy(i)) {
    }
  }
  while (!world.messages.empty()) world.deliver(0);
  EXPECT_EQ(world.machines[0].voter.certain(), 1);
  return world;
}

std::uint64_t setting(const char* name, std::uint64_t usual) {
  const char* const text = std::getenv(name);
  return text == nullptr ? usual : std::stoull(text);
}

// BANYAN_MODEL_STATES=1000000000 visits all states, which takes minutes.
TEST(VoterModel, what_was_certain_is_never_lost) {
  const Bounds bounds{.epochs = setting("BANYAN_MODEL_EPOCHS", 2),
                      .writes = int(setting("BANYAN_MODEL_WRITES", 1)),
                      .crashes = int(setting("BANYAN_MODEL_CRASHES", 1)),
                      .states = setting("BANYAN_MODEL_STATES", half_under_sanitizers(20'000))};
  const Outcome result = explore(running_group(), bounds);
  EXPECT_EQ(result.failure, "");
  std::cout << result.states << " states, complete: " << result.is_complete << "\n";
}

TEST(VoterModel, what_was_certain_is_not_lost_in_long_stories) {
  const Bounds bounds{.epochs = 8, .writes = 8, .crashes = 3};
  const std::uint64_t walks = setting("BANYAN_MODEL_WALKS", 0);
  for (const std::uint64_t seed : walks > 0 ? Seeds{1, walks, true} : seeds_for_test(2'000)) {
    Rng rng(seed);
    ASSERT_EQ(walk(running_group(), bounds, rng), "") << "seed " << seed;
  }
}

}  // namespace
}  // namespace banyan::quorum_mode
