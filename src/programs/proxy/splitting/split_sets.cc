#include "programs/proxy/splitting/split_sets.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/number.h"
#include "programs/proxy/core/reply_text.h"
#include "programs/proxy/splitting/set_algebra.h"
#include "programs/proxy/splitting/split_call.h"

namespace banyan::proxy {
namespace {

class SplitSets final : public SplitCall {
 public:
  SplitSets(Client& client, const Request& request, std::span<const std::size_t> keys,
            Combination how)
      : SplitCall(client, request, request.raw.size()),
        name_(request.facts->name),
        how_(std::move(how)) {
    for (const std::size_t key : keys) keys_.emplace_back(request.words[key]);
  }

  // Unlike ZCARD, ZINTERCARD also accepts a set.
  void measure() {
    const std::string limit = std::to_string(kMembersMax + 1);
    const Bytes counter = how_.is_count ? name_ : "zintercard";
    std::vector<client::Command> commands;
    for (const std::string& key : keys_)
      commands.push_back(how_.is_count || how_.is_sorted ? make({counter, "1", key, "LIMIT", limit})
                                                         : make({"SCARD", key}));
    run(std::move(commands), [this](const Outcomes& sizes) { on_measured(sizes); });
  }

 private:
  static constexpr std::size_t kMembersMax = 100'000, kBytesMax = 16UL * 1024 * 1024;

  void on_measured(const Outcomes& sizes) {
    std::size_t members = 0;
    for (const Outcome& size : sizes) {
      if (size.is_bad()) return report(size);
      members += parse_unsigned(Bytes(size.replies).substr(1, size.replies.size() - 3)).value_or(0);
    }
    if (members > kMembersMax) return refuse();
    const Bytes reader = name_.substr(0, name_.find("card"));
    std::vector<client::Command> commands;
    for (const std::string& key : keys_)
      commands.push_back(how_.is_sorted ? make({reader, "1", key, "WITHSCORES"})
                                        : make({reader, key}));
    run(std::move(commands), [this](const Outcomes& contents) { on_read(contents); });
  }

  // The keys may have grown since they were measured.
  void on_read(const Outcomes& contents) {
    std::vector<Operand> operands;
    std::size_t members = 0, bytes = 0;
    for (const Outcome& content : contents) {
      if (content.is_bad()) return report(content);
      bytes += content.replies.size();
      if (bytes > kBytesMax) return refuse();
      members += operands.emplace_back(parse_operand(content.replies, how_.is_sorted)).size();
      if (members > kMembersMax) return refuse();
    }
    reply(combine(how_, operands, protocol()));
  }

  void refuse() {
    reply(refuse_to_split(fmt::format("together they have more than {} members or {} MiB",
                                      kMembersMax, kBytesMax >> 20)));
  }

  const Bytes name_;
  const Combination how_;
  std::vector<std::string> keys_;
};

}  // namespace

void run_split_sets(Client& client, const Request& request, std::span<const std::size_t> keys) {
  Result<Combination> how =
      parse_combination(request.facts->name, keys.size(), request.words.subspan(keys.back() + 1));
  if (!how) return client.replies().add(encode_error(how.error().reply_line()));
  (new SplitSets(client, request, keys, *std::move(how)))->measure();
}

}  // namespace banyan::proxy
