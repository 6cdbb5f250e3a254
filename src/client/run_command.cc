#include "client/run_command.h"

#include <fmt/core.h>

#include <array>
#include <memory>
#include <set>

#include "base/check.h"
#include "base/number.h"
#include "client/control_keys.h"
#include "client/facts/command_facts.h"
#include "client/position.h"
#include "client/scan.h"
#include "resp/info_text.h"
#include "resp/reply_cutter.h"

namespace banyan::client {
namespace {

using Views = std::vector<Bytes>;

constexpr Bytes kUncertain = "UNCERTAIN", kInPart = " servers failed, the others are done: ";

// Returns the index after the last key and its value. MSETEX gives the number of keys, and may have
// options after them. JSON.MGET ends with a path.
std::size_t end_of_keys(const CommandFacts& facts, std::span<const Bytes> words) {
  if (facts.count_at == 0) return words.size() - static_cast<std::size_t>(-1 - facts.last_key);
  const std::uint64_t count =
      words.size() > facts.count_at ? parse_unsigned(words[facts.count_at]).value_or(0) : 0;
  return count <= words.size() ? facts.first_key + count * facts.step : 0;
}

// A command that is split into parts. The object destroys itself when all parts have ended.
class Parts {
 public:
  Parts(Router& router, const CommandFacts& facts, const CallOptions& options, Answer& answer)
      : router_(router),
        facts_(facts),
        options_{.timeout = options.timeout,
                 .from = options.from,
                 .as_of = options.as_of,
                 .caching = options.caching,
                 .sender = options.sender},
        deadline_(router.now() + options.timeout),
        answer_(answer) {}

  void begin(std::span<const Bytes> words) {
    if (facts_.spread == Spread::keys) return begin_by_keys(words);
    words_.assign(words.begin(), words.end());
    begin_everywhere();
  }

 private:
  struct Part final : Answer {
    explicit Part(Parts& of) : whole(of) {}
    void on_reply(Bytes replies) override {
      reply = replies;
      whole.on_part();
    }
    void on_failure(const Failure& cause) override {
      failure = cause;
      whole.on_part();
    }

    Parts& whole;
    std::string reply;
    Bytes unread;  // the rest of `reply`, while the replies are joined
    std::optional<Failure> failure;
  };

  void begin_everywhere() {
    const std::vector<Place> places = router_.all_places();
    if (places.empty()) return learn_places();
    parts_.reserve(places.size() + 1);
    for (const Place place : places) start(Views(words_.begin(), words_.end()), place);
    // No redirection tells the Router of a new shard here, so it asks for the number of shards.
    counts_shards_ = router_.is_cluster() && facts_.name.starts_with("flush");
    if (!counts_shards_) return;
    const std::array<Bytes, 2> question = {"CLUSTER", "INFO"};
    Command command = make_command(router_, question, {.timeout = options_.timeout});
    command.place = places[0];
    ++unfinished_;
    router_.start(std::move(command), parts_.emplace_back(*this));
  }

  // Removes the part that has asked for the number of shards. If it was refused, that is unknown.
  std::optional<Failure> find_missed_shard() {
    const std::string info = std::move(parts_.back().reply);
    parts_.pop_back();
    const std::uint64_t shards = parse_unsigned(resp::info_field(info, "cluster_size")).value_or(0);
    if (shards <= parts_.size()) return std::nullopt;
    router_.discovery().cluster()->refresh_urgently();
    return Failure{Error(Errc::err, fmt::format("the cluster has grown to {} shards, and only {} "
                                                "have been flushed; repeat the command",
                                                shards, parts_.size())),
                   true};
  }

  void begin_by_keys(std::span<const Bytes> words) {
    const std::size_t end = end_of_keys(facts_, words);
    const std::span<const Bytes> head = words.first(facts_.first_key), tail = words.subspan(end);
    const auto key_at = [&](std::size_t key) {
      return words.subspan(head.size() + key * facts_.step, facts_.step);
    };
    // Each element has the place in its upper 32 bits, and the number of the key in its lower 32
    // bits.
    std::vector<std::uint64_t> keys((end - head.size()) / facts_.step);
    for (std::size_t key = 0; key < keys.size(); ++key)
      keys[key] = std::uint64_t{router_.place_of(key_at(key)[0])} << 32 | key;
    std::ranges::sort(keys);
    const auto ends_part = [&](std::size_t i) {
      return i + 1 == keys.size() || keys[i + 1] >> 32 != keys[i] >> 32;
    };
    std::size_t parts = 0;
    for (std::size_t i = 0; i < keys.size(); ++i) parts += ends_part(i) ? 1 : 0;
    parts_.reserve(parts);
    part_of_key_.resize(keys.size());
    Views part_words(words.begin(), words.end());
    part_words.resize(head.size());
    for (std::size_t i = 0; i < keys.size(); ++i) {
      const auto key = static_cast<std::uint32_t>(keys[i]);
      part_of_key_[key] = static_cast<std::uint32_t>(parts_.size());
      for (const Bytes word : key_at(key)) part_words.push_back(word);
      if (!ends_part(i)) continue;
      std::string count;
      if (facts_.count_at != 0)
        part_words[facts_.count_at] = count =
            std::to_string((part_words.size() - head.size()) / facts_.step);
      part_words.insert(part_words.end(), tail.begin(), tail.end());
      start(part_words, static_cast<Place>(keys[i] >> 32));
      part_words.resize(head.size());
    }
  }

  // Sends PING, because any command that reaches a cluster makes the Router fetch the slot map.
  void learn_places() {
    is_learning_ = true;
    Part& part = parts_.emplace_back(*this);
    unfinished_ = 1;
    const std::array<Bytes, 1> ping = {"PING"};
    router_.start(make_command(router_, ping, options_), part);
  }

  void start(const Views& words, Place place) {
    CHECK(parts_.size() < parts_.capacity());  // The Router points to the earlier parts.
    ++unfinished_;
    Command command = make_command(router_, &facts_, words, options_);
    command.place = place;
    command.is_part = true;
    command.timeout = std::max(deadline_ - router_.now(), Duration(1ms));
    Part& part = parts_.emplace_back(*this);
    if (router_.deployment().slots != 0 && meets_control_keys(facts_))
      return start_around_control_keys(router_, facts_, words, std::move(command), part);
    router_.start(std::move(command), part);
  }

  void on_part() {
    DCHECK(unfinished_ > 0 && unfinished_ <= parts_.size());
    if (--unfinished_ > 0) return;
    if (is_learning_ && !parts_[0].failure) {
      is_learning_ = false;
      parts_.clear();
      begin_everywhere();
      return router_.flush();
    }
    const std::unique_ptr<Parts> self(this);
    const std::optional<Failure> missed = counts_shards_ ? find_missed_shard() : std::nullopt;
    if (const auto failure = find_failure()) return answer_.on_failure(*failure);
    if (missed) return answer_.on_failure(*missed);
    answer_.on_reply(join());
  }

  std::optional<Failure> find_failure() const {
    std::size_t failed = 0;
    const Failure* first = nullptr;
    bool may_have_run = false;
    for (const Part& part : parts_) {
      may_have_run = may_have_run || !part.failure || part.failure->may_have_run;
      if (!part.failure) continue;
      ++failed;
      if (first == nullptr) first = &*part.failure;
    }
    if (first == nullptr) return std::nullopt;
    if (parts_.size() == 1) return *first;
    return Failure{Error(first->error.code(), fmt::format("{} of {} parts failed: {}", failed,
                                                          parts_.size(), first->error.describe())),
                   may_have_run};
  }

  std::string join() {
    std::size_t failed = 0;
    const Part* error_part = nullptr;
    for (const Part& part : parts_) {
      const Bytes reply = part.reply;
      if (reply[0] == '-' && (++failed == 1 || reply.substr(1).starts_with(kUncertain)))
        error_part = &part;
      if (part.reply[0] != '-' && facts_.gather == Gather::any_ok) return part.reply;
    }
    if (facts_.gather == Gather::one) return choose(error_part);
    if (error_part != nullptr && (facts_.gather == Gather::in_order || failed == parts_.size()))
      return error_part->reply;
    if (error_part != nullptr)
      return fmt::format("-{} {} of {}{}{}",
                         router_.deployment().has_outcome_codes ? kUncertain : "ERR", failed,
                         parts_.size(), kInPart, error_part->reply.substr(1));
    switch (facts_.gather) {
      case Gather::in_order:
        return join_in_order();
      case Gather::sum:
      case Gather::least:
        return join_numbers();
      case Gather::list:
      case Gather::names:
        return join_lists();
      case Gather::all_true:
      case Gather::counts:
        return join_each();
      case Gather::all_ok:
      case Gather::any_ok:
      case Gather::one:
        break;
    }
    return parts_[0].reply;
  }

  static Bytes content_of(Bytes list) {
    return list[0] == '*' || list[0] == '~' ? list.substr(list.find('\n') + 1) : list;
  }

  // Returns the encoded elements of a list.
  static std::vector<Bytes> elements(Bytes list) {
    std::vector<Bytes> found;
    for (list = content_of(list); !list.empty();) found.push_back(take_reply(list));
    return found;
  }

  std::string join_in_order() {
    std::string out = '*' + std::to_string(part_of_key_.size()) + "\r\n";
    std::size_t size = out.size();
    for (Part& part : parts_) {
      part.unread = content_of(part.reply);
      size += part.unread.size();
    }
    out.reserve(size);
    for (const std::uint32_t part : part_of_key_) {
      Bytes& unread = parts_[part].unread;
      out += unread.empty() ? "$-1\r\n" : take_reply(unread);
    }
    return out;
  }

  std::string join_numbers() const {
    std::int64_t total = 0;
    for (const Part& part : parts_) {
      const auto number = parse_int(Bytes(part.reply).substr(1, part.reply.size() - 3));
      if (part.reply[0] != ':' || !number) return part.reply;
      total = &part == &parts_[0] ? *number : join_pair(total, *number);
    }
    return fmt::format(":{}\r\n", total);
  }

  // Picks one non-null reply. The result is null only if every server has returned null.
  std::string choose(const Part* error_part) const {
    std::vector<Bytes> found;
    for (const Part& part : parts_)
      if (part.reply[0] != '-' && part.reply != "$-1\r\n" && part.reply != "_\r\n")
        found.push_back(part.reply);
    if (!found.empty()) return std::string(found[router_.draw() % found.size()]);
    return error_part != nullptr ? error_part->reply : parts_[0].reply;
  }

  // Combines lists of equal length element by element, merging the numbers.
  std::string join_each() const {
    std::vector<std::string> all;
    for (const Part& part : parts_) {
      const std::vector<Bytes> found = elements(part.reply);
      if (all.empty()) all.assign(found.begin(), found.end());
      for (std::size_t i = 0; &part != &parts_[0] && i < std::min(found.size(), all.size()); ++i)
        if (found[i][0] == ':') all[i] = join_two(all[i], found[i]);
    }
    std::string out = fmt::format("*{}\r\n", all.size());
    for (const std::string& each : all) out += each;
    return out;
  }
  std::string join_two(Bytes a, Bytes b) const {
    const auto number = [](Bytes reply) {
      return parse_int(reply.substr(1, reply.size() - 3)).value_or(0);
    };
    return fmt::format(":{}\r\n", join_pair(number(a), number(b)));
  }
  // Combines the numbers that two servers have replied. If their sum would overflow, which only a
  // faulty server can cause, the result is the largest or the smallest 64-bit integer.
  std::int64_t join_pair(std::int64_t a, std::int64_t b) const {
    if (facts_.gather != Gather::sum && facts_.gather != Gather::counts) return std::min(a, b);
    std::int64_t sum = 0;
    if (!__builtin_add_overflow(a, b, &sum)) return sum;
    return a < 0 ? INT64_MIN : INT64_MAX;
  }

  std::string join_lists() const {
    const auto is_null = [](const Part& part) {
      return part.reply == "_\r\n" || part.reply == "$-1\r\n";
    };
    if (std::ranges::all_of(parts_, is_null)) return parts_[0].reply;
    std::size_t count = 0;
    std::string content;
    std::set<Bytes> names;
    for (const Part& part : parts_)
      for (const Bytes element : elements(part.reply)) {
        if (facts_.gather == Gather::names && !names.insert(element).second) continue;
        ++count;
        content += element;
      }
    return fmt::format("*{}\r\n{}", count, content);
  }

  Router& router_;
  std::vector<std::string> words_;  // set only for a command that goes to all servers
  const CommandFacts& facts_;
  const CallOptions options_;
  const Instant deadline_;
  Answer& answer_;
  std::vector<Part> parts_;
  std::vector<std::uint32_t> part_of_key_;
  std::size_t unfinished_ = 0;
  bool is_learning_ = false, counts_shards_ = false;
};

// A malformed command is not split, so that a server reports the error before any part has run.
// Neither is a command with NX or XX, because the condition applies to all keys together.
bool can_be_split(const CommandFacts& facts, std::span<const Bytes> words) {
  const std::size_t end = end_of_keys(facts, words);
  if (facts.first_key >= end || end > words.size() || (end - facts.first_key) % facts.step != 0)
    return false;
  if (facts.is_readonly) return true;
  return std::ranges::none_of(words.subspan(end), [](Bytes word) {
    return equals_ignoring_case(word, "nx") || equals_ignoring_case(word, "xx");
  });
}

bool is_in_one_place(const Router& router, const CommandFacts& facts,
                     std::span<const Bytes> words) {
  const Place first = router.place_of(words[facts.first_key]);
  for (std::size_t at = facts.first_key, end = end_of_keys(facts, words); at < end;
       at += facts.step)
    if (router.place_of(words[at]) != first) return false;
  return true;
}

}  // namespace

Bytes take_reply(Bytes& replies) {
  const Result<std::size_t> size = resp::ReplyCutter().find_end(replies);
  CHECK(size && *size > 0);
  const Bytes reply = replies.substr(0, *size);
  replies.remove_prefix(*size);
  return reply;
}

Bytes last_reply(Bytes replies) {
  resp::ReplyCutter cutter;
  while (true) {
    const Result<std::size_t> size = cutter.find_end(replies);
    if (!size || *size == 0 || *size == replies.size()) return replies;
    replies.remove_prefix(*size);
  }
}

bool concerns_all_servers(const CommandFacts& facts) {
  return facts.name == "scan" || is_search(facts) ||
         (facts.spread == Spread::everywhere && facts.name != "ping");
}

bool may_have_run(Bytes error) {
  return error.starts_with(kUncertain) || error.find(kInPart) != Bytes::npos;
}

Router::Ticket run_command(Router& router, std::span<const Bytes> words, const CallOptions& options,
                           Answer& answer) {
  return run_command(router, find_command(words), words, options, answer);
}

Router::Ticket run_command(Router& router, const CommandFacts* facts, std::span<const Bytes> words,
                           const CallOptions& options, Answer& answer) {
  if (words.empty() || (facts != nullptr && facts->changes_connection)) {
    answer.on_failure(
        {Error(Errc::err, words.empty() ? "the command is empty"
                                        : "'" + std::string(words[0]) +
                                              "' is not allowed, because it would change the state "
                                              "of a connection that other calls share"),
         false});
    return {};
  }
  if (facts != nullptr && concerns_position(*facts)) [[unlikely]]
    return run_for_position(router, *facts, words, options, answer);
  if (router.is_plain()) return router.start(make_command(router, facts, words, options), answer);
  if (facts != nullptr && is_search(*facts) && !reaches_all_keys(router)) {
    answer.on_reply(fmt::format("-ERR {} needs banyan-proxy to reach all of several groups\r\n",
                                upper(facts->name)));
    return {};
  }
  if (facts != nullptr && is_scan(*facts) && run_scan(router, *facts, words, options, answer))
    return {};
  const bool is_split =
      facts != nullptr && ((facts->spread == Spread::everywhere && !router.has_one_group() &&
                            !asks_one_group_for_subscribers(router, *facts)) ||
                           (facts->spread == Spread::keys && can_be_split(*facts, words) &&
                            !is_in_one_place(router, *facts, words)));
  if (!is_split) {
    const Result<Place> place = facts == nullptr         ? find_place_of_unknown(router, words)
                                : facts->has_many_keys() ? find_place(router, *facts, words)
                                                         : kAnywhere;
    if (place) return router.start(make_command(router, facts, words, options), answer);
    answer.on_reply("-" + place.error().reply_line() + "\r\n");
    return {};
  }
  (new Parts(router, *facts, options, answer))->begin(words);
  return {};
}

}  // namespace banyan::client
