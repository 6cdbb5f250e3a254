#include "sim/quorum_model/model.h"

#include <fmt/core.h>

#include <algorithm>
#include <span>

namespace banyan::sim::voting_model {
namespace {

constexpr unsigned epoch_of(unsigned rank) { return rank / 8; }
constexpr Rank marker_of(unsigned epoch) { return static_cast<Rank>(epoch * 8 + 1); }

// The longest prefix of both.
Rank common(const State& s, Rank a, Rank b) {
  while (epoch_of(a) != epoch_of(b)) {
    Rank& later = a > b ? a : b;
    later = s.base[epoch_of(later)];
  }
  return std::min(a, b);
}
bool is_prefix(const State& s, Rank part, Rank whole) { return common(s, part, whole) == part; }

// One record more of `whole`, of which `part` is a shorter prefix.
Rank extend(const State& s, Rank part, Rank whole) {
  while (epoch_of(whole) != epoch_of(part) && s.base[epoch_of(whole)] != part)
    whole = s.base[epoch_of(whole)];
  return epoch_of(whole) == epoch_of(part) ? static_cast<Rank>(part + 1)
                                           : marker_of(epoch_of(whole));
}

unsigned length_of(const State& s, Rank rank) {
  unsigned length = 0;
  for (; rank != 0; rank = s.base[epoch_of(rank)]) length += rank % 8U;
  return length;
}

void give_up(Voter& v) {
  v.role = Role::following;
  v.wanted = v.voter = 0;
}

class Steps {
 public:
  Steps(const State& state, const Bounds& bounds, std::vector<Step>& out)
      : s_(state), bounds_(bounds), out_(out) {
    for (unsigned epoch = 1; epoch <= bounds.epochs; ++epoch) {
      for (Rank rank = marker_of(epoch); rank <= s_.end[epoch]; ++rank) logs_[log_count_++] = rank;
      if (s_.end[epoch] != 0) writes_ += s_.end[epoch] % 8U - 1;
    }
    for (const Voter& v : s_.voters) crashes_ += v.has_crashed ? 1 : 0;
  }

  void add_all(unsigned i) {
    const Voter& v = s_.voters[i];
    for (unsigned other = 0; other < kVoters; ++other)
      if (other != i) ask(i, other);
    if (v.role == Role::elected) fetch_and_lead(i);
    if (v.role == Role::leading && writes_ < bounds_.writes)
      add("a leader writes", [&](State& n) {
        ++n.end[v.promise];
        if (v.has_crashed) ++n.voters[i].log;  // no crash follows that could take it back
      });
    follow(i);
    if (!v.has_crashed && crashes_ < bounds_.crashes) crash(i);
  }

 private:
  bool breaks(Mutant mutant) const { return bounds_.mutant == mutant; }
  std::span<const Rank> logs() const { return {logs_.data(), log_count_}; }  // all that there are

  template <class Change>
  void add(const char* name, Change change, const char* violation = nullptr) {
    Step& step = out_.emplace_back(Step{s_, name, violation});
    change(step.next);
    for (Voter& v : step.next.voters)
      if (!v.is_sure) hear_leaders(step.next, v);
    for (const Voter& v : step.next.voters)
      if (v.role == Role::leading && step.violation == nullptr)
        step.violation = confirm(step.next, v);
  }

  unsigned epoch_min(const Voter& v) const {
    return std::max(breaks(Mutant::confirms_to_old_leaders) ? 0U : v.promise, epoch_of(v.log));
  }

  void hear_leaders(const State& n, Voter& v) const {
    for (const Voter& leader : n.voters)
      if (leader.role == Role::leading && leader.promise >= epoch_min(v))
        v.missing = std::min(v.missing == 0 ? Rank{UINT8_MAX} : v.missing, n.end[leader.promise]);
    const bool has_all = v.log >= v.missing || breaks(Mutant::sure_when_it_hears_a_leader);
    if (v.role != Role::leading && (v.missing == 0 || !has_all)) return;
    v.is_sure = true;
    v.missing = 0;
  }

  const char* confirm(State& n, const Voter& leader) const {
    const Rank own = breaks(Mutant::confirms_before_the_disk) ? n.end[leader.promise] : leader.log;
    for (const Voter& v : n.voters) {
      if (&v == &leader || epoch_min(v) > leader.promise) continue;
      const Rank both = common(n, own, v.log);
      if (epoch_of(both) != leader.promise && !breaks(Mutant::certain_before_the_marker)) continue;
      for (unsigned later = leader.promise + 1U; later <= bounds_.epochs; ++later)
        if (n.end[later] != 0 && !is_prefix(n, both, n.end[later]))
          return "a write becomes certain that a later leader lacks";
      if (is_prefix(n, both, n.certain)) continue;
      if (!is_prefix(n, n.certain, both)) return "two histories are certain";
      n.certain = both;
    }
    return nullptr;
  }

  Rank higher(Rank a, Rank b) const {
    if (!breaks(Mutant::longest_log_wins)) return std::max(a, b);
    return length_of(s_, b) > length_of(s_, a) ? b : a;
  }

  // Two sure voters elect, or all three.
  void ask(unsigned i, unsigned other) {
    const Voter &v = s_.voters[i], &asked = s_.voters[other];
    const auto promise = [&](State& n, unsigned epoch, Rank best, bool is_enough) {
      give_up(n.voters[other]);
      Voter& candidate = n.voters[i];
      candidate.promise = n.voters[other].promise = static_cast<std::uint8_t>(epoch);
      candidate.role = is_enough ? Role::elected : Role::asking;
      candidate.wanted = higher(best, asked.log);
      candidate.voter = static_cast<std::uint8_t>(is_enough ? 0 : other);
    };
    const unsigned first = asked.promise + (breaks(Mutant::votes_twice) ? 0U : 1U);
    for (unsigned epoch = std::max(first, v.promise + 1U); epoch <= bounds_.epochs; ++epoch)
      add("a voter promises",
          [&](State& n) { promise(n, epoch, v.log, v.is_sure && asked.is_sure); });
    if (v.role == Role::asking && v.voter != other && v.promise >= first)
      add("the last voter promises", [&](State& n) { promise(n, v.promise, v.wanted, true); });
  }

  // The voter that had more may have any log by now.
  void fetch_and_lead(unsigned i) {
    const Voter& v = s_.voters[i];
    const auto take = [&](Rank log) {
      add("a candidate fetches", [&](State& n) {
        n.voters[i].log = log;
        n.voters[i].wanted = higher(v.wanted, log);
      });
    };
    for (const Rank log : logs()) {
      const bool is_enough = higher(log, v.wanted) == log;
      if (log != v.log && (is_enough || is_prefix(s_, v.log, log))) take(log);
      if (is_enough || (log == v.log && breaks(Mutant::leads_before_it_has_fetched))) lead(i, log);
    }
    if (breaks(Mutant::fetches_any_snapshot))
      for (const Voter& source : s_.voters) take(source.log);
  }

  void lead(unsigned i, Rank base) {
    const unsigned epoch = s_.voters[i].promise;
    if (epoch_of(base) >= epoch) return;  // it asks again
    const char* violation = nullptr;
    if (epoch > epoch_of(s_.certain) && !is_prefix(s_, s_.certain, base))
      violation = "a leader lacks what was certain";
    if (s_.end[epoch] != 0) violation = "an epoch has two leaders";
    const auto begin = [&](State& n) {
      n.base[epoch] = base;
      n.end[epoch] = marker_of(epoch);
      Voter& leader = n.voters[i];
      leader.role = Role::leading;
      leader.wanted = 0;
      if (leader.has_crashed) leader.log = n.end[epoch];
    };
    add("a candidate leads", begin, violation);
  }

  // The next record, or a snapshot.
  void follow(unsigned i) {
    const Voter& v = s_.voters[i];
    for (unsigned epoch = epoch_min(v); epoch <= bounds_.epochs; ++epoch) {
      const Rank end = s_.end[epoch];
      if (end == 0 || end == v.log) continue;
      const bool is_own = v.role == Role::leading && v.promise == epoch;
      add(is_own ? "a leader stores" : "a voter follows", [&](State& n) {
        if (!is_own) give_up(n.voters[i]);
        n.voters[i].log = is_prefix(s_, v.log, end) ? extend(s_, v.log, end) : marker_of(epoch);
      });
    }
  }

  void crash(unsigned i) {
    const Voter& v = s_.voters[i];
    // If a majority loses its memory, what was certain may be lost.
    const bool may_lose = std::ranges::all_of(s_.voters, &Voter::is_sure);
    for (const Rank log : logs())
      if (log == v.log || (may_lose && log < v.log))
        add("a voter restarts", [&](State& n) {
          n.voters[i] = {
              .has_crashed = true,
              .is_sure = breaks(Mutant::sure_after_a_restart),
              .promise = breaks(Mutant::forgets_its_promise) ? std::uint8_t{0} : v.promise,
              .log = log};
        });
  }

  const State& s_;
  const Bounds& bounds_;
  std::vector<Step>& out_;
  std::array<Rank, kEpochsMax + kWritesMax + 1> logs_{};
  std::size_t log_count_ = 1;  // the empty one
  unsigned writes_ = 0, crashes_ = 0;
};

// 26 bits; the two below them are for `voter`.
std::uint64_t pack_nameless(const Voter& v) {
  return (unsigned(v.role) << 24U | unsigned(v.has_crashed) << 22U | unsigned(v.is_sure) << 21U |
          unsigned(v.promise) << 18U | unsigned(v.log) << 12U | unsigned(v.missing) << 6U |
          v.wanted);
}

Voter unpack_voter(std::uint64_t bits) {
  const auto take = [&](unsigned from, unsigned count) {
    return static_cast<std::uint8_t>(bits >> from & ((1U << count) - 1));
  };
  return {.role = Role(take(26, 2)),
          .has_crashed = take(24, 1) != 0,
          .is_sure = take(23, 1) != 0,
          .promise = take(20, 3),
          .log = take(14, 6),
          .missing = take(8, 6),
          .wanted = take(2, 6),
          .voter = take(0, 2)};
}

}  // namespace

void find_steps(const State& state, const Bounds& bounds, std::vector<Step>& out) {
  out.clear();
  Steps steps(state, bounds, out);
  for (unsigned i = 0; i < kVoters; ++i) steps.add_all(i);
}

// The voters in the order of their bits. First word: what is certain, and two voters; second word:
// the third voter, and nine bits for each epoch.
Packed pack(const State& state) {
  std::array<std::uint64_t, kVoters> bits{}, place{}, sorted{};
  for (unsigned i = 0; i < kVoters; ++i) bits[i] = pack_nameless(state.voters[i]) << 2U | i;
  for (unsigned i = 0; i < kVoters; ++i)
    for (const std::uint64_t other : bits) place[i] += other < bits[i] ? 1 : 0;
  for (unsigned i = 0; i < kVoters; ++i) {
    const Voter& v = state.voters[i];
    sorted[place[i]] = (bits[i] - i) | (v.role == Role::asking ? place[v.voter] : 0);
  }
  Packed packed{std::uint64_t{state.certain} << 56U | sorted[0] << 28U | sorted[1], sorted[2]};
  for (unsigned epoch = 1; epoch <= kEpochsMax; ++epoch)
    packed[1] = packed[1] << 9U | unsigned(state.base[epoch]) << 3U | state.end[epoch] % 8U;
  return packed;
}

State unpack(Packed packed) {
  State state;
  for (unsigned epoch = kEpochsMax; epoch >= 1; --epoch, packed[1] >>= 9U) {
    const unsigned count = packed[1] & 7U;
    state.base[epoch] = static_cast<Rank>(packed[1] >> 3U & 63U);
    state.end[epoch] = static_cast<Rank>(count == 0 ? 0 : epoch * 8 + count);
  }
  state.voters = {unpack_voter(packed[0] >> 28U), unpack_voter(packed[0]), unpack_voter(packed[1])};
  state.certain = static_cast<Rank>(packed[0] >> 56U);
  return state;
}

// A log is the epochs of its records: 1112.
std::string describe(const State& state) {
  const auto log = [&](Rank rank) {
    std::string text;
    for (; rank != 0; rank = state.base[epoch_of(rank)])
      text.insert(0, rank % 8U, static_cast<char>('0' + epoch_of(rank)));
    return "[" + text + "]";
  };
  constexpr std::array kRoles = {"follows", "asks", "is elected", "leads"};
  std::string out;
  for (const Voter& v : state.voters)
    out += fmt::format("{} {} {}{}; ", kRoles[unsigned(v.role)], v.promise, log(v.log),
                       v.is_sure ? "" : " not sure");
  for (const Rank end : state.end)
    if (end != 0) out += "sent " + log(end) + "; ";
  return out + "certain " + log(state.certain);
}

}  // namespace banyan::sim::voting_model
