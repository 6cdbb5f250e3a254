#include "client/run_command.h"

#include <fmt/core.h>

#include <array>
#include <deque>
#include <map>
#include <memory>
#include <set>

#include "base/check.h"
#include "base/number.h"
#include "client/command_facts.h"
#include "client/position.h"
#include "client/scan.h"
#include "resp/reply_cutter.h"

namespace banyan::client {
namespace {

using Views = std::vector<Bytes>;

constexpr Bytes kUncertain = "UNCERTAIN", kInPart = " servers failed, the others are done: ";

// A command in parts. Destroys itself when all have ended.
class Parts {
 public:
  Parts(Router& router, std::span<const Bytes> words, const CallOptions& options, Answer& answer)
      : router_(router),
        words_(words.begin(), words.end()),
        facts_(*find_command(words)),
        options_{.timeout = options.timeout,
                 .from = options.from,
                 .as_of = options.as_of,
                 .caching = options.caching,
                 .sender = options.sender},
        deadline_(router.now() + options.timeout),
        answer_(answer) {}

  void begin() {
    if (facts_.spread == Spread::keys) return begin_by_keys();
    const std::vector<Place> places = router_.all_places();
    if (places.empty()) return learn_places();
    for (const Place place : places) parts_.emplace_back(*this).place = place;
    start_all();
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
    Place place = kAnywhere;
    std::vector<std::size_t> keys;  // by their order in the command
    std::string reply;
    std::optional<Failure> failure;
  };

  Views words() const { return {words_.begin(), words_.end()}; }

  void begin_by_keys() {
    std::map<Place, Part*> by_place;
    for (std::size_t word = facts_.first_key, key = 0; word < words_.size();
         word += facts_.step, ++key) {
      const Place place = router_.place_of(words_[word]);
      Part*& part = by_place[place];
      if (part == nullptr) part = &parts_.emplace_back(*this);
      part->place = place;
      part->keys.push_back(key);
    }
    key_count_ = (words_.size() - facts_.first_key + facts_.step - 1) / facts_.step;
    start_all();
  }

  // Any command that reaches a cluster brings its map.
  void learn_places() {
    is_learning_ = true;
    Part& part = parts_.emplace_back(*this);
    unfinished_ = 1;
    const std::array<Bytes, 1> ping = {"PING"};
    router_.start(make_command(router_, ping, options_), part);
  }

  void start_all() {
    unfinished_ = parts_.size();
    for (Part& part : parts_) {
      Views said;
      if (part.keys.empty()) {
        said = words();
      } else {
        said.assign(words_.begin(), words_.begin() + facts_.first_key);
        for (const std::size_t key : part.keys)
          for (std::size_t i = 0; i < facts_.step; ++i)
            if (const std::size_t at = facts_.first_key + key * facts_.step + i; at < words_.size())
              said.push_back(words_[at]);
      }
      Command command = make_command(router_, said, options_);
      command.place = part.place;
      command.is_part = true;
      command.timeout = std::max(deadline_ - router_.now(), Duration(1ms));
      router_.start(std::move(command), part);
    }
  }

  void on_part() {
    DCHECK(unfinished_ > 0 && unfinished_ <= parts_.size());
    if (--unfinished_ > 0) return;
    if (is_learning_ && !parts_[0].failure) {
      is_learning_ = false;
      parts_.clear();
      begin();
      return router_.flush();
    }
    const std::unique_ptr<Parts> self(this);
    if (const auto failure = find_failure()) return answer_.on_failure(*failure);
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

  std::string join() const {
    std::size_t failed = 0;
    const Part* wrong = nullptr;
    for (const Part& part : parts_) {
      const Bytes reply = part.reply;
      if (reply[0] == '-' && (++failed == 1 || reply.substr(1).starts_with(kUncertain)))
        wrong = &part;
      if (part.reply[0] != '-' && facts_.gather == Gather::any_ok) return part.reply;
    }
    if (facts_.gather == Gather::one) return choose(wrong);
    if (wrong != nullptr && (facts_.gather == Gather::in_order || failed == parts_.size()))
      return wrong->reply;
    if (wrong != nullptr)
      return fmt::format("-ERR {} of {}{}{}", failed, parts_.size(), kInPart,
                         wrong->reply.substr(1));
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

  // The elements of a list, as they came.
  static std::vector<Bytes> elements(Bytes list) {
    std::vector<Bytes> found;
    if (list[0] != '*' && list[0] != '~') return {list};
    list.remove_prefix(list.find('\n') + 1);
    while (!list.empty()) {
      const Result<std::size_t> size = resp::ReplyCutter().find_end(list);
      CHECK(size && *size > 0);  // it was whole
      found.push_back(list.substr(0, *size));
      list.remove_prefix(*size);
    }
    return found;
  }

  std::string join_in_order() const {
    std::vector<Bytes> values(key_count_, "$-1\r\n");
    for (const Part& part : parts_) {
      const std::vector<Bytes> found = elements(part.reply);
      for (std::size_t i = 0; i < std::min(found.size(), part.keys.size()); ++i)
        values[part.keys[i]] = found[i];
    }
    std::string out = fmt::format("*{}\r\n", values.size());
    for (const Bytes value : values) out += value;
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

  // That there is none is sure only if all have said so.
  std::string choose(const Part* wrong) const {
    std::vector<Bytes> found;
    for (const Part& part : parts_)
      if (part.reply[0] != '-' && part.reply != "$-1\r\n" && part.reply != "_\r\n")
        found.push_back(part.reply);
    if (!found.empty()) return std::string(found[router_.draw() % found.size()]);
    return wrong != nullptr ? wrong->reply : parts_[0].reply;
  }

  // Lists of one length, of which the numbers become one.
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
  const std::vector<std::string> words_;
  const CommandFacts& facts_;
  const CallOptions options_;
  const Instant deadline_;
  Answer& answer_;
  std::deque<Part> parts_;
  std::size_t unfinished_ = 0, key_count_ = 0;
  bool is_learning_ = false;
};

// Otherwise a server has to say what is wrong, before any part has run.
bool has_whole_keys(const CommandFacts& facts, std::span<const Bytes> words) {
  return facts.first_key < words.size() && (words.size() - facts.first_key) % facts.step == 0;
}

bool is_in_one_place(const Router& router, const CommandFacts& facts,
                     std::span<const Bytes> words) {
  const Place first = router.place_of(words[facts.first_key]);
  for (std::size_t at = facts.first_key; at < words.size(); at += facts.step)
    if (router.place_of(words[at]) != first) return false;
  return true;
}

}  // namespace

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
    answer.on_failure({Error(Errc::err, words.empty() ? "a command has at least one word"
                                                      : "'" + std::string(words[0]) +
                                                            "' would change a connection that "
                                                            "other calls share"),
                       false});
    return {};
  }
  if (facts != nullptr && concerns_position(*facts)) [[unlikely]]
    return run_for_position(router, *facts, words, options, answer);
  if (router.is_plain()) return router.start(make_command(router, facts, words, options), answer);
  if (facts != nullptr && facts->name == "scan" && words.size() > 1) {
    run_scan(router, words, options, answer);
    return {};
  }
  const bool is_split =
      facts != nullptr && ((facts->spread == Spread::everywhere && !router.has_one_group()) ||
                           (facts->spread == Spread::keys && has_whole_keys(*facts, words) &&
                            !is_in_one_place(router, *facts, words)));
  if (!is_split) {
    const Result<Place> place =
        facts != nullptr && facts->has_many_keys() ? find_place(router, *facts, words) : kAnywhere;
    if (place) return router.start(make_command(router, facts, words, options), answer);
    answer.on_reply("-" + place.error().reply_line() + "\r\n");
    return {};
  }
  (new Parts(router, words, options, answer))->begin();
  return {};
}

}  // namespace banyan::client
